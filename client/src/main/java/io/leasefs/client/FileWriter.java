package io.leasefs.client;

import io.leasefs.client.write.StreamWriter;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Appends a stream of bytes to a file. Writes are buffered into frames of up to 1 MiB, several of
 * which are in flight at once. The only writer of a file uses smaller frames on a slow link. The
 * buffer grows with use. While the client's shared buffers are all in use, a writer sends 64 KiB
 * frames, one at a time and in turn with other such writers; it never waits for an idle writer.
 *
 * <p>Thread-safe; calls run one at a time. Failures are unchecked {@link LeaseFsException}s; {@link
 * LeaseFsOutputStream} throws {@code IOException} instead. After a failure or an interrupted wait
 * the writer accepts no more bytes, and the file holds a prefix of what was written.
 */
public final class FileWriter extends OutputStream {
  private final StreamWriter writer;

  FileWriter(StreamWriter writer) {
    this.writer = writer;
  }

  /** Returns the file's status at the time it was opened. */
  public FileStatus status() {
    return writer.status();
  }

  /** Returns the file's id, which does not change on rename. */
  public FileId file() {
    return writer.status().id();
  }

  /** Returns the number of bytes passed to this writer, acknowledged or not. */
  public long written() {
    return writer.written();
  }

  /** Returns the number of bytes from this writer that are known to be in the file. */
  public long acknowledged() {
    return writer.acknowledged();
  }

  /** Once closed, returns how many bytes after the acknowledged ones may also be in the file. */
  public long inDoubt() {
    return writer.inDoubt();
  }

  @Override
  public void write(int b) {
    writer.write(b);
  }

  @Override
  public void write(byte[] bytes, int from, int length) {
    writer.write(bytes, from, length);
  }

  @Override
  public void write(byte[] bytes) {
    write(bytes, 0, bytes.length);
  }

  /** Writes the buffer's remaining bytes and advances its position. */
  public void write(ByteBuffer bytes) {
    writer.write(bytes);
  }

  /**
   * Appends zeros, which become a hole if there are 64 KiB or more. The file must have been empty
   * when it was opened, and must have no other writer.
   */
  public void writeHole(long bytes) {
    writer.writeHole(bytes);
  }

  /**
   * Waits until every replica has all bytes written so far and readers can see them, like HDFS
   * {@code hflush}.
   */
  @Override
  public void flush() {
    writer.flush();
  }

  /**
   * Flushes, then waits until the replicas of all the file's chunks have fsynced them, like HDFS
   * {@code hsync}. The bytes then survive a power failure of the whole cluster, whatever the file's
   * {@link Durability}.
   */
  public void sync() {
    writer.sync();
  }

  /**
   * Flushes and closes the file. The writer is closed even if this fails; closing again has no
   * effect. For the writer of an {@link AtomicPut} this only ends the stream, and the commit does
   * the rest.
   */
  @Override
  public void close() {
    writer.close();
  }

  /** Closes without flushing. Unacknowledged bytes may or may not be in the file. Never throws. */
  public void abort() {
    writer.abort();
  }

  /** Returns the file's status after closing, or empty if it has not been closed. */
  public Optional<FileStatus> closedAs() {
    return writer.closedAs();
  }
}
