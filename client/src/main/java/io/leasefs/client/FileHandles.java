package io.leasefs.client;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.file.OpenFile;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.write.HiddenSibling;
import io.leasefs.client.write.WriterFactory;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Opens {@link FileHandle}s. Thread-safe. */
public final class FileHandles {
  /**
   * What a client's handles have written and the master does not know yet.
   *
   * @param end a lower bound on the file's length
   * @param writtenMillis the time of the last write; {@code Long.MIN_VALUE} if there is none yet
   * @param acknowledged whether the chunkservers have all the writes
   */
  public record PendingWrites(long end, long writtenMillis, boolean acknowledged) {
    public PendingWrites(long end, long writtenMillis) {
      this(end, writtenMillis, false);
    }

    /** The file's modification time, given a status that was read after these writes were. */
    public Instant modifiedTime(FileStatus status) {
      boolean setSince = acknowledged && status.details().timeSetSinceWrite();
      return setSince || writtenMillis <= status.modifiedMillis()
          ? status.modifiedTime()
          : Instant.ofEpochMilli(writtenMillis);
    }
  }

  private final LeaseFs client;
  private final WriterFactory writers;
  private final StreamBuffers buffers;
  private final RandomSource random;
  private final OpenFileTable table;
  private final List<BiConsumer<FileId, LeaseFsException>> lossListeners =
      new CopyOnWriteArrayList<>();

  FileHandles(
      LeaseFs client, WriterFactory writers, FileContext context, Consumer<FileId> onChange) {
    this.client = client;
    this.writers = writers;
    this.buffers = context.buffers();
    this.random = context.edges().random();
    this.table =
        new OpenFileTable(
            context,
            new OpenFileTable.Listener() {
              @Override
              public void changed(FileId file) {
                onChange.accept(file);
              }

              @Override
              public void lost(FileId file, LeaseFsException cause) {
                lossListeners.forEach(listener -> listener.accept(file, cause));
              }
            });
  }

  /**
   * Opens a regular file. The master is asked, and checks permissions, only when the handle is
   * used. The handle follows the file when it is renamed.
   */
  public FileHandle open(FileStatus file) {
    return handle(table.open(file, FilePath.ofId(file.id())), file);
  }

  /**
   * Creates a file and opens it. While the handle writes from the start without a pause, it is the
   * file's exclusive writer.
   */
  public FileHandle create(String path, CreateOptions options) {

    AsyncAppender creator =
        client
            .activity()
            .call(path, () -> writers.createInBatch(options.request(path).asExclusive(false)));
    return handle(table.adopt(creator), creator.status());
  }

  /**
   * Like {@link #create}, for a file that listings omit. It is deleted with the client's session,
   * unless it is renamed by its id.
   */
  public FileHandle createHidden(String directory, CreateOptions options) {
    FilePath path = HiddenSibling.of(FilePath.parse(directory).child("unnamed"), random.nextLong());
    AsyncAppender creator = writers.createInBatch(options.request(path).asExclusive(false));
    return handle(table.adopt(creator), creator.status());
  }

  /** Empty if no handle is writing the file. Call it before asking the master for the length. */
  public Optional<PendingWrites> pendingWrites(FileId file) {
    return table
        .find(file)
        .flatMap(OpenFile::pending)
        .map(pending ->
            new PendingWrites(pending.end(), pending.writtenMillis(), pending.acknowledged()));
  }

  /** Calls the listener whenever buffered bytes are lost. It must not block. */
  public void whenLost(BiConsumer<FileId, LeaseFsException> listener) {
    lossListeners.add(listener);
  }

  /** Sends the buffered bytes of all handles and closes their writers. Fails if bytes are lost. */
  public void flushAll() {
    Waits.change(table.shutDown());
  }

  OpenFileTable table() {
    return table;
  }

  FileHandle handle(Descriptor descriptor, FileStatus file) {
    return new FileHandle(
        descriptor,
        file,
        buffers,
        client.activity(),
        () -> client.uncachedReader(file.id(), file.path()));
  }
}
