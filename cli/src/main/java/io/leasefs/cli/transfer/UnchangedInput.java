package io.leasefs.cli.transfer;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Reads a local file, and fails at its end if the file changed while it was being read. */
final class UnchangedInput extends FilterInputStream {
  /** The change time also reveals a writer that restores the modification time. */
  private static final String ATTRIBUTES = "unix:size,lastModifiedTime,ctime,fileKey";

  private final Path path;
  private final Map<String, Object> before;

  private UnchangedInput(Path path, Map<String, Object> before) throws IOException {
    super(Files.newInputStream(path));
    this.path = path;
    this.before = before;
  }

  static InputStream open(Path path) throws IOException {
    return new UnchangedInput(path, Files.readAttributes(path, ATTRIBUTES));
  }

  @Override
  public int read() throws IOException {
    return checked(in.read());
  }

  @Override
  public int read(byte[] bytes, int from, int length) throws IOException {
    return checked(in.read(bytes, from, length));
  }

  private int checked(int result) throws IOException {
    if (result < 0 && !before.equals(Files.readAttributes(path, ATTRIBUTES))) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          path + ": the local file changed while it was being read",
          "try again when it is complete; to copy a growing file, use 'leasefs put - DST < FILE'");
    }
    return result;
  }
}
