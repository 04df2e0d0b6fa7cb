package io.leasefs.client.nio;

import io.leasefs.client.FileWriter;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** A {@link FileWriter} that throws the exceptions of {@code java.nio.file}. */
final class WriterStream extends OutputStream {
  private final ClusterPath path;
  private final FileWriter writer;

  WriterStream(ClusterPath path, FileWriter writer) {
    this.path = path;
    this.writer = writer;
  }

  /** Closes a writer and waits for the master, because the program may exit next. */
  static void closeAndWait(FileWriter writer) {
    writer.close();
    Optional<FileStatus> unused = writer.closedAs();
  }

  @Override
  public void write(int value) throws IOException {
    try {
      writer.write(value);
    } catch (LeaseFsException failure) {
      throw Failures.translate(failure, path, null);
    }
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    Failures.run(path, () -> writer.write(bytes, offset, length));
  }

  @Override
  public void flush() throws IOException {
    Failures.run(path, writer::flush);
  }

  @Override
  public void close() throws IOException {
    path.getFileSystem().unregister(this);
    Failures.run(path, () -> closeAndWait(writer));
  }
}
