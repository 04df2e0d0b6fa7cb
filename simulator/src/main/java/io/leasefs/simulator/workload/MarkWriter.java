package io.leasefs.simulator.workload;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes marks: unique numbers that are never overwritten, so that a reader can tell which writes
 * have survived. It keeps its file or delegation until a write fails, because only a lease can stop
 * a writer that does not ask the master.
 */
public final class MarkWriter {
  /** How a mark is written. */
  public enum Kind {
    RECORD_APPEND,
    OVERWRITE,
    SMALL_FILE,
    /** A write-back mount creates a file, and then syncs its directory. */
    DELEGATED_FILE
  }

  private static final int MARKS_PER_OVERWRITTEN_FILE = 512;

  private final Kind kind;
  private final PlainClient client;
  private final FilePath directory;
  private @Nullable DelegatingClient mount;

  /** Writes a mark through the present opening, if there is one. */
  private @Nullable LongFunction<CompletableFuture<FilePath>> opening;

  private int cells;

  public MarkWriter(Kind kind, PlainClient client, FilePath directory) {
    this.kind = kind;
    this.client = client;
    this.directory = directory;
  }

  /** Returns the file that has the mark, once the cluster has acknowledged it. One at a time. */
  public CompletableFuture<FilePath> write(long mark) {
    LongFunction<CompletableFuture<FilePath>> present = opening;
    opening = null;
    return (present == null ? open(fileOf(mark)) : completedFuture(present))
        .thenCompose(writer ->
            writer
                .apply(mark)
                .thenApply(file -> {
                  opening = writer;
                  return file;
                }));
  }

  /** The marks in a file's content. */
  public static Set<Long> marksIn(ByteBuffer content) {
    Set<Long> marks = new HashSet<>();
    for (int at = 0; at + Long.BYTES <= content.limit(); at += Long.BYTES) {
      marks.add(content.getLong(at));
    }
    return marks;
  }

  private CompletableFuture<LongFunction<CompletableFuture<FilePath>>> open(FilePath file) {
    return switch (kind) {
      case RECORD_APPEND ->
          client
              .create(file)
              .thenApply(log -> mark -> log.append(bytes(mark)).thenApply(_ -> file));
      case OVERWRITE -> openEditor(file).thenApply(editor -> mark -> overwrite(editor, mark));
      case SMALL_FILE -> client.mkdirs(directory).thenApply(_ -> this::put);
      case DELEGATED_FILE ->
          client.mkdirs(directory).thenApply(parent -> mark -> create(parent, mark));
    };
  }

  private CompletableFuture<AsyncEditor> openEditor(FilePath file) {
    cells = 0;
    return client
        .mkdirs(directory)
        .thenCompose(
            _ -> client.put(file, ByteBuffer.allocate(MARKS_PER_OVERWRITTEN_FILE * Long.BYTES)))
        .thenCompose(_ -> client.openEditor(file));
  }

  private CompletableFuture<FilePath> overwrite(AsyncEditor editor, long mark) {
    return editor.write((long) cells++ * Long.BYTES, bytes(mark)).thenApply(_ -> editor.path());
  }

  private CompletableFuture<FilePath> put(long mark) {
    return client.put(fileOf(mark), bytes(mark)).thenApply(_ -> fileOf(mark));
  }

  private CompletableFuture<FilePath> create(FileStatus parent, long mark) {
    if (mount == null) {
      mount = new DelegatingClient(client, DelegationWorkload.Mode.WRITE_BACK, _ -> {});
    }
    DelegatingClient holder = mount;
    return holder
        .createFile(parent, fileOf(mark).name())
        .thenCompose(open ->
            ClientStack.andFinally(
                open.write(0, bytes(mark)).thenCompose(_ -> open.close()), _ -> open.release()))
        .thenCompose(_ -> holder.sync(parent))
        .thenApply(_ -> fileOf(mark));
  }

  /** Whether a mount would now accept a change without asking the master. */
  public boolean holdsDelegation() {
    return mount != null && mount.delegated().stream().anyMatch(directory::isWithin);
  }

  private FilePath fileOf(long mark) {
    return directory.child(Long.toString(mark));
  }

  private static ByteBuffer bytes(long mark) {
    return ByteBuffer.allocate(Long.BYTES).putLong(0, mark);
  }
}
