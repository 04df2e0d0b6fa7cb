package io.leasefs.simulator.mirror;

import io.leasefs.simulator.workload.TreeImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A period in which one side is the source. {@link RoundRules} writes it; times are true times. */
final class Epoch {
  static final long NEVER = Long.MAX_VALUE;

  /** The source's tree at one instant. */
  record Content(TreeImage tree, StoredTree stored, long takenNanos) {}

  final MirroredDirectory source;
  final MirroredDirectory standby;
  final long startNanos;

  /** The content of each snapshot that the source has taken. */
  final Map<String, Content> snapshots = new HashMap<>();

  /** What the standby has: its last round, or else the tree with which the epoch began. */
  Optional<TreeImage> mirrored;

  /** The same with the chunks of the source, and with those of the standby. */
  StoredTree original = StoredTree.EMPTY;

  StoredTree copy = StoredTree.EMPTY;

  /** The files that the last round has left out, because the source has lost them. */
  List<String> gaps = List.of();

  /** The standby has all writes that were acknowledged before this time. */
  long mirroredUntilNanos;

  /** The time of the snapshot of the last round, which may have gaps. */
  long lastRoundTakenNanos;

  int rounds;
  long lastRoundCompletedNanos;

  /** The site lease that the standby has granted with its last round; 0 for none. */
  long leaseNanos;

  /** When the standby became the source. */
  long endNanos = NEVER;

  /** Whether that was a promotion, and not a switch. */
  boolean promoted;

  Epoch(
      MirroredDirectory source,
      MirroredDirectory standby,
      long startNanos,
      Optional<TreeImage> tree) {
    this.source = source;
    this.standby = standby;
    this.startNanos = startNanos;
    this.mirrored = tree;
    this.mirroredUntilNanos = tree.isPresent() ? startNanos : 0;
  }
}
