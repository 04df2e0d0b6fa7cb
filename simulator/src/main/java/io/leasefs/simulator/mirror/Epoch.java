package io.leasefs.simulator.mirror;

import io.leasefs.simulator.workload.TreeImage;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A period in which one side is the source. {@link RoundRules} writes it; times are true times. */
final class Epoch {
  static final long NEVER = Long.MAX_VALUE;

  /** The source's tree at one instant. */
  record Content(TreeImage tree, long takenNanos) {}

  final MirroredDirectory source;
  final MirroredDirectory standby;
  final long startNanos;

  /** The content of each snapshot that the source has taken. */
  final Map<String, Content> snapshots = new HashMap<>();

  /** What the standby has in full: its last round, or else the tree with which the epoch began. */
  Optional<Content> mirrored;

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
    this.mirrored = tree.map(image -> new Content(image, startNanos));
  }

  /** The standby has all writes that were acknowledged before this time. */
  long mirroredUntilNanos() {
    return mirrored.map(Content::takenNanos).orElse(0L);
  }
}
