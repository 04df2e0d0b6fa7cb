package io.leasefs.common.edge;

import java.io.IOException;

/**
 * An operation was refused for lack of a resource: space, file descriptors, kernel memory or
 * permission. Nothing written earlier is lost, so this is never evidence of corruption. A failed
 * fsync is never reported this way, because the kernel may have dropped the pages.
 */
public class TransientDiskException extends IOException {
  /** The message names the file. */
  public TransientDiskException(String message) {
    super(message);
  }
}
