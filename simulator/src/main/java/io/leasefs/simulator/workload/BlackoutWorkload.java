package io.leasefs.simulator.workload;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A client with default settings that uploads, saves, edits and appends while all servers lose
 * power. It tells {@link FinishedWrites} what was reported as finished.
 */
public final class BlackoutWorkload extends SteppedWorkload {
  private static final int STEPS = 12;
  private static final int MAX_WRITES = 4;
  private static final long MAX_THINK_NANOS = 300_000_000L;
  private static final FilePath ROOT = new FilePath("/blackout");
  private static final FilePath LOG = ROOT.child("log");

  private final FinishedWrites finished;
  private final DelegatingClient mount;
  private final FilePath directory;

  /** This client's files whose content is known, and which it may therefore edit. */
  private final List<Saved> saved = new ArrayList<>();

  @SuppressWarnings("ArrayRecordComponent") // Never compared or changed.
  private record Saved(FilePath path, FileStatus status, byte[] content) {}

  private BlackoutWorkload(ClientStack client, FinishedWrites finished, Random random) {
    // Anything may fail while the power is off. What matters is what has succeeded.
    super(FinishedWrites.NAME, client, random, STEPS, EnumSet.allOf(ErrorCode.class));
    this.finished = finished;
    this.mount =
        new DelegatingClient(
            client,
            pick(List.of(DelegationWorkload.Mode.PLAIN, DelegationWorkload.Mode.DEFAULT)),
            _ -> {});
    this.directory = ROOT.child(newName());
  }

  public static BlackoutWorkload start(ClientStack client, FinishedWrites finished, Random random) {
    var workload = new BlackoutWorkload(client, finished, random);
    workload.begin();
    return workload;
  }

  public boolean hasEnded() {
    return isDone() || !client.process.isAlive();
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client
        .mkdirs(directory)
        .thenCompose(
            _ -> smallFiles.put(newFile(LOG), ByteBuffer.allocate(0), false, Optional.empty()));
  }

  @Override
  protected CompletableFuture<?> step() {
    return switch (random.nextInt(8)) {
      case 0 -> putSmall();
      case 1, 2 -> appendRecords();
      case 3, 4 -> save();
      case 5 -> snapshotOpenFile();
      default -> saved.isEmpty() ? save() : edit(saved.remove(random.nextInt(saved.size())));
    };
  }

  @Override
  protected CompletableFuture<?> end() {
    return mount.close();
  }

  private CompletableFuture<?> putSmall() {
    FilePath path = directory.child(newName());
    byte[] content = bytes(1 + random.nextInt(20_000));
    finished.mayAppear(path, content);
    return smallFiles
        .put(newFile(path), ByteBuffer.wrap(content), false, Optional.empty())
        .thenAccept(status -> completed(new Saved(path, status, content)));
  }

  private CompletableFuture<?> appendRecords() {
    return client
        .openFiles
        .openForWrite(LOG, 0)
        .thenCompose(log ->
            ClientStack.andFinally(
                repeat(() -> appendRecord(log)), _ -> log.close(Optional.empty(), false)));
  }

  private CompletableFuture<?> appendRecord(AsyncAppender log) {
    byte[] record = anyBytes();
    return log.append(ByteBuffer.wrap(record))
        .thenAccept(written -> {
          AppendResult place = written.result().orElseThrow();
          finished.recordAt(LOG, place.fileOffset(), record);
        });
  }

  /** Writes a new file, closes it and renames it, as an editor or an upload does. */
  private CompletableFuture<?> save() {
    String draft = newName();
    String name = newName();
    return client
        .stat(directory)
        .thenCompose(parent ->
            mount
                .namespace
                .createFile(parent, draft, NewEntry.openFile(0644, client.swarm.durability()))
                .thenCompose(file ->
                    writeAndClose(file.descriptor(), new byte[0], Pattern.SEQUENTIAL)
                        .thenCompose(content -> {
                          var done = new Saved(directory.child(name), file.status(), content);
                          finished.mayAppear(done.path(), content);
                          return mount
                              .rename(parent, draft, parent, name)
                              .thenAccept(_ -> completed(done));
                        })));
  }

  private CompletableFuture<?> edit(Saved file) {
    finished.changes(file.path());
    Pattern pattern = pick(List.of(Pattern.values()));
    return mount
        .openForWrite(file.status())
        .thenCompose(descriptor -> writeAndClose(descriptor, file.content(), pattern))
        .thenAccept(content -> completed(new Saved(file.path(), file.status(), content)));
  }

  /** A snapshot is a name for data that its writer has only flushed. */
  private CompletableFuture<?> snapshotOpenFile() {
    FilePath parent = ROOT.child(newName());
    ByteBuffer content = ByteBuffer.wrap(anyBytes());
    return client
        .mkdirs(parent)
        .thenCompose(_ -> smallFiles.create(newFile(parent.child("open"))))
        .thenCompose(file ->
            ClientStack.andFinally(
                file.appendCut(content, false)
                    .thenCompose(_ ->
                        client.router.change(
                            "snapshot " + parent,
                            (master, id) -> master.createSnapshot(id, parent, "s")))
                    .thenRun(() -> finished.readable(FilePath.parse(parent + "/.snapshot/s/open"))),
                _ -> file.close(Optional.empty(), false)));
  }

  private enum Pattern {
    SEQUENTIAL,
    APPENDS,
    ANYWHERE
  }

  /** Completes with the content that the file has now. */
  private CompletableFuture<byte[]> writeAndClose(Descriptor file, byte[] before, Pattern pattern) {
    byte[][] content = {before};
    CompletableFuture<?> written =
        repeat(() -> {
          int end = content[0].length;
          int offset = pattern == Pattern.ANYWHERE ? random.nextInt(end + 1) : end;
          byte[] bytes = anyBytes();
          ByteBuffer part = ByteBuffer.wrap(bytes);
          content[0] = Arrays.copyOf(content[0], Math.max(end, offset + part.remaining()));
          System.arraycopy(bytes, 0, content[0], offset, part.remaining());
          long at = pattern == Pattern.APPENDS ? Descriptor.APPEND : offset;
          return random.nextBoolean() ? file.write(at, part) : file.writeThrough(at, part);
        });
    return ClientStack.andFinally(written, _ -> file.release()).thenApply(_ -> content[0]);
  }

  /** Pauses after each write, so that the power often fails while a file is open. */
  private CompletableFuture<?> repeat(Supplier<CompletableFuture<?>> write) {
    return BulkClient.repeat(
        1 + random.nextInt(MAX_WRITES),
        1,
        _ -> write.get().thenCompose(_ -> pause(MAX_THINK_NANOS)));
  }

  private void completed(Saved file) {
    finished.hasContent(file.path(), file.content());
    saved.add(file);
  }

  private SmallFiles.Create newFile(FilePath path) {
    return new SmallFiles.Create(
        path,
        false,
        client.swarm.replication(),
        CellFiles.CHUNK_BYTES,
        CreateOptions.DEFAULT.durability(),
        0644);
  }

  /** Some writes are large enough to leave the small-file protocol, and to fill chunks. */
  private byte[] anyBytes() {
    return bytes(1 + random.nextInt(random.nextInt(3) == 0 ? 600_000 : 5_000));
  }

  private byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    Arrays.fill(bytes, (byte) (1 + random.nextInt(255)));
    return bytes;
  }
}
