package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Carries the {@link Gaps} of one round over to the next. The standby logs the files that a round
 * has skipped before the round itself, and drops earlier ones after it. Wherever a mirror dies, the
 * log therefore has all gaps of the last round. Lost files need no record, since fsck finds them.
 */
final class GapLog {
  private final Side source;
  private final Side standby;

  GapLog(Direction direction) {
    this.source = direction.source();
    this.standby = direction.standby();
  }

  /** The standby's lost files. A first copy would otherwise reuse those that look right. */
  CompletableFuture<List<String>> lostFiles() {
    return (standby.rounds() == 0
            ? UnreadableSearch.inDirectory(standby.site)
            : UnreadableSearch.inSnapshot(standby.site, standby.lastRound().snapshot()))
        .thenApply(UnreadableFiles::lost);
  }

  /** The job that sends this snapshot. A file that both sides have lost must not stop it. */
  CompletableFuture<TreeTransfer.Job> job(String snapshot, List<String> lost) {
    return UnreadableSearch.inSnapshot(source.site, snapshot)
        .thenApply(atSource -> {
          Set<String> again = new TreeSet<>(lost);
          atSource.all().forEach(again::remove);
          again.addAll(standby.state().gaps());
          // One round waits for a chunkserver that may only be restarting.
          Set<String> unreadable = new TreeSet<>(atSource.waiting());
          unreadable.retainAll(standby.state().gaps());
          unreadable.addAll(atSource.lost());
          return new TreeTransfer.Job(
              source.site.directory(),
              equalSnapshot(),
              snapshot,
              standby.site.directory(),
              List.copyOf(again),
              standby.state().progress().pinned().stream().findFirst(),
              base(lost),
              unreadable);
        });
  }

  /**
   * A source that was promoted with gaps has no snapshot that the other side equals. Neither has
   * one whose entry named {@code .snapshot} was left out, because that may be a whole tree.
   */
  private Optional<String> equalSnapshot() {
    return source
        .state()
        .lastRound()
        .map(Round::snapshot)
        .filter(_ -> source.state().gaps().isEmpty())
        .filter(_ -> standby.state().gaps().stream().noneMatch(GapLog::isReservedName));
  }

  private static boolean isReservedName(String path) {
    return path.endsWith("/" + SnapshotApi.DIRECTORY_NAME);
  }

  private Optional<TreeTransfer.Base> base(List<String> lost) {
    Set<String> unusable = new TreeSet<>(lost);
    unusable.addAll(source.state().gaps());
    unusable.addAll(standby.state().gaps());
    return source
        .state()
        .lastRound()
        .flatMap(sent ->
            standby
                .state()
                .lastRound()
                .map(copy -> new TreeTransfer.Base(sent.snapshot(), copy.snapshot(), unusable)));
  }

  /** Call it before a round is logged. */
  CompletableFuture<Void> add(List<String> skipped) {
    Set<String> all = new TreeSet<>(standby.state().gaps());
    return all.addAll(skipped) ? set(standby, List.copyOf(all)) : Futures.done();
  }

  /** Call it after both sides have logged the round that skipped these files. */
  CompletableFuture<Void> keepOnly(List<String> skipped) {
    return set(standby, skipped).thenCompose(_ -> set(source, List.of()));
  }

  private static CompletableFuture<Void> set(Side side, List<String> gaps) {
    return side.state().gaps().equals(gaps)
        ? Futures.done()
        : side.step(new MirrorStep.SetGaps(gaps));
  }
}
