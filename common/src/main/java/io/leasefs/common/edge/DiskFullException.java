package io.leasefs.common.edge;

/** A write failed because the disk is full. Part of the data may have been written. */
public final class DiskFullException extends TransientDiskException {
  /** The message names the file. */
  public DiskFullException(String message) {
    super(message);
  }
}
