package io.leasefs.cli.transfer;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Fails where more or fewer bytes come than were announced. For one thread. */
final class ExactlySized extends FilterInputStream {
  private final String what;
  private final long size;
  private long came;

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
    came += Math.max(0, got);
    if (came > size || (got < 0 && came != size)) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          what
              + ": "
              + (got < 0 ? "only " + came : "more than " + size)
              + " bytes were read, not "
              + size
              + " as given by --size",
          "check the program that produces the input, or omit --size");
    }
    return got;
  }
}
