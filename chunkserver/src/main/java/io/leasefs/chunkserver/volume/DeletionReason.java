package io.leasefs.chunkserver.volume;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Why a chunkserver deletes a replica. */
public enum DeletionReason {
  /** The master has sent a delete command. */
  ORDERED,
  /** The master's delete command arrived while the replica was still being copied. */
  ORDERED_DURING_COPY,
  /** The master has ordered a copy, and the local replica has other content. */
  OUTDATED,
  /** A verified and durable copy takes the place of a replica with the same seal. */
  REPLACED_BY_COPY,
  /** The replica has been copied from a draining disk to another one. */
  MOVED_TO_OTHER_DISK,
  /** The server has started with replicas of the chunk on two disks. */
  DUPLICATE_AT_START,
  /** A disk returns to service, and another one has a replica that is at least as good. */
  DUPLICATE_ON_RETURN,
  /** A disk returns to service, and the worse of two replicas may be in use. */
  DUPLICATE_IN_USE;

  private final String label = name().toLowerCase(Locale.ROOT);

  public static List<String> labels() {
    return Stream.of(values()).map(DeletionReason::label).toList();
  }

  /** The name in metrics and in the simulator's summary. */
  public String label() {
    return label;
  }
}
