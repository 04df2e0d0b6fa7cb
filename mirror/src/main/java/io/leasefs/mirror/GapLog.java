package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorStep;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Records at the standby which files its last round has skipped, so that the next round sends them.
 *
 * <p>The mirror may die between any two steps, and the record must never lack a gap of the last
 * logged round. It is therefore updated twice: new gaps are added before a round is logged, and old
 * ones are dropped afterwards. Files that the standby has lost need no record, since fsck finds
 * them.
 */
final class GapLog {
  private final Side source;
  private final Side standby;

  GapLog(Direction direction) {
    this.source = direction.source();
    this.standby = direction.standby();
  }

  /** Adds the files that a round has skipped, before that round is logged. */
  CompletableFuture<Void> addBeforeRound(List<String> skipped) {
    List<String> logged = standby.state().gaps();
    if (logged.containsAll(skipped)) {
      return Futures.done();
    }
    Set<String> all = new TreeSet<>(logged);
    all.addAll(skipped);
    return set(standby, List.copyOf(all));
  }

  /**
   * Drops all gaps but these, after both sides have logged the round that skipped them. That
   * includes the gaps which the source has kept from its time as a standby.
   */
  CompletableFuture<Void> replaceAfterRound(List<String> skipped) {
    return set(standby, skipped).thenCompose(_ -> set(source, List.of()));
  }

  private static CompletableFuture<Void> set(Side side, List<String> gaps) {
    return side.state().gaps().equals(gaps)
        ? Futures.done()
        : side.step(new MirrorStep.SetGaps(gaps));
  }
}
