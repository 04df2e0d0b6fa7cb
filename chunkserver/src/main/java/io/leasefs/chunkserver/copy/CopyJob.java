package io.leasefs.chunkserver.copy;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat.CopyCommand;

/** A waiting or running copy. The {@link ChunkCopier} writes its fields, except for the length. */
final class CopyJob {
  /** The newest command. A running copy follows only its priority. */
  volatile CopyCommand command;

  volatile boolean cancelled;

  /** The bytes that the {@link CopyTask} has stored. */
  volatile long lengthBytes;

  /** The seconds since the master last repeated the command. */
  int unconfirmedSeconds;

  CopyJob(CopyCommand command) {
    this.command = command;
  }

  Copies.Priority priority() {
    return command.original().isPresent() ? Copies.Priority.URGENT : command.priority();
  }

  boolean isUrgent() {
    return priority() == Copies.Priority.URGENT;
  }
}
