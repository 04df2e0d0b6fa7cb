package io.leasefs.cli.output;

import com.google.common.base.Throwables;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Standard output that reports write failures, which {@code System.out} hides. */
public final class StandardOutput extends OutputStream {
  /** Set once a failure has been thrown; buffered output is then discarded. */
  private boolean failed;

  private final OutputStream out =
      new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);

  /** The reader has closed the pipe; the command ends quietly with exit code 141. */
  public static final class ClosedPipeException extends RuntimeException {
    ClosedPipeException(IOException cause) {
      super(cause);
    }
  }

  /** Marks the cause of a failure as a write to standard output. */
  private static final class WriteException extends IOException {
    WriteException(IOException cause) {
      super(cause);
    }
  }

  /** Whether the error says that standard output cannot be written. */
  public static boolean isFailure(Throwable error) {
    return error instanceof LeaseFsException
        && Throwables.getCausalChain(error).stream().anyMatch(WriteException.class::isInstance);
  }

  /**
   * A closed pipe is not an error, but a full disk is. They are told apart by the kind of output,
   * because the exception's message is localized.
   */
  private RuntimeException failed(IOException e) {
    failed = true;
    return hasReader()
        ? new ClosedPipeException(e)
        : new LeaseFsException(
            ErrorCode.INTERNAL,
            "standard output: " + e.getMessage(),
            "the output is incomplete; free some space and try again",
            new WriteException(e));
  }

  private static boolean hasReader() {
    try {
      String target = Files.readSymbolicLink(Path.of("/proc/self/fd/1")).toString();
      return target.startsWith("pipe:") || target.startsWith("socket:");
    } catch (IOException | RuntimeException e) {
      return true; // Without /proc, assume the most common cause.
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

  /** Does nothing after a failure, so that it is not reported again when the command ends. */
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
