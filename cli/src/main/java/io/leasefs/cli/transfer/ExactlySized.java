package io.leasefs.cli.transfer;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** An input stream that fails unless it has exactly the expected length. Not thread-safe. */
final class ExactlySized extends FilterInputStream {
  private final String what;
  private final long size;
  private long received;

  ExactlySized(InputStream in, String what, long size) {
    super(in);
    this.what = what;
    this.size = size;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int from, int length) throws IOException {
    int got = in.read(bytes, from, length);
    received += Math.max(0, got);
    if (received > size || (got < 0 && received != size)) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          what
              + ": "
              + (got < 0 ? "only " + received : "more than " + size)
              + " bytes were read, not "
              + size
              + " as given by --size",
          "check the program that produces the input, or omit --size");
    }
    return got;
  }
}
