package io.leasefs.common.edge;

/** The disk has no room for what was to be written; a part of it may have been. */
public final class DiskFullException extends TransientDiskException {
  /** The message names the file. */
  public DiskFullException(String message) {
    super(message);
  }
}
