package io.leasefs.client.file;

/** The directions in which a call may change a file's length. */
public enum Resize {
  EXACTLY,
  AT_LEAST,
  AT_MOST;

  /** Whether a file of this length is to get the wanted one. */
  public boolean changes(long length, long wanted) {
    return switch (this) {
      case EXACTLY -> wanted != length;
      case AT_LEAST -> wanted > length;
      case AT_MOST -> wanted < length;
    };
  }
}
