package io.leasefs.chunkserver.session;

import io.leasefs.common.model.Lineage;
import java.io.IOException;

/**
 * Stores the server's incarnation, a counter that rises with each registration, on its disks. The
 * methods block; one thread calls at a time.
 */
public interface IncarnationStore {
  /** Raises the incarnation by at least {@code by}, durably, and returns it. */
  long raiseIncarnation(long by) throws IOException;

  /** Records that the master has accepted the current incarnation. */
  void confirmIncarnation() throws IOException;

  /**
   * Returns the record of past registrations by which the master recognizes a disk that was
   * restored from an older image.
   */
  Lineage lineage();

  /** Marks the open replicas as failed, because they cannot be trusted on a restored disk. */
  void markOpenReplicasFailed() throws IOException;
}
