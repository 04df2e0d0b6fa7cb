package io.leasefs.cli.output;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Standard output that tells when its reader has gone, which {@code System.out} hides. */
public final class StandardOutput extends OutputStream {
  private static final String PREFIX = "standard output: ";

  /** The first failure has been thrown: what is buffered still goes nowhere. */
  private boolean failed;

  private final OutputStream out =
      new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);

  /** Nobody reads the output any more; the command ends quietly with exit code 141. */
  public static final class ClosedPipeException extends RuntimeException {
    ClosedPipeException(IOException cause) {
      super(cause);
    }
  }

  /** True for what this has thrown because nothing more could be written. */
  public static boolean isFailure(Throwable error) {
    return error instanceof LeaseFsException told
        && told.code() == ErrorCode.INTERNAL
        && String.valueOf(told.getMessage()).startsWith(PREFIX);
  }

  /** A reader that has gone is no error; a full disk is one, whatever language says so. */
  private RuntimeException failed(IOException e) {
    failed = true;
    return hasReader()
        ? new ClosedPipeException(e)
        : new LeaseFsException(
            ErrorCode.INTERNAL,
            PREFIX + e.getMessage(),
            "the output is incomplete; free some space and try again",
            e);
  }

  private static boolean hasReader() {
    try {
      String target = Files.readSymbolicLink(Path.of("/proc/self/fd/1")).toString();
      return target.startsWith("pipe:") || target.startsWith("socket:");
    } catch (IOException | RuntimeException e) {
      return true; // no such file system here: pipes are what fails most
    }
  }

  @Override
  public void write(int b) {
    try {
      out.write(b);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Fails once: whoever was told needs not be told again at the end of the command. */
  @Override
  public void flush() {
    if (failed) {
      return;
    }
    try {
      out.flush();
    } catch (IOException e) {
      throw failed(e);
    }
  }
}
