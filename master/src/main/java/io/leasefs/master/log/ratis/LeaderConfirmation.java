package io.leasefs.master.log.ratis;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.QuorumCheck;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs {@link QuorumCheck}s over the peer links, one at a time. Thread-safe; never blocks. */
final class LeaderConfirmation {
  private final LocalMember self;
  private final PeerMonitor peers;
  private volatile Set<ServerId> lastQuorum = Set.of();
  private volatile @Nullable Round current;

  LeaderConfirmation(LocalMember self, PeerMonitor peers) {
    this.self = self;
    this.peers = peers;
  }

  /**
   * Completes with the term if this master was the only leader when called; otherwise NOT_LEADER.
   */
  CompletableFuture<Long> confirm() {
    Round round = new Round(self.term());
    current = round;
    round.step(check -> check.begin(lastQuorum));
    return round.result;
  }

  /** Asks the remaining peers if a check is in progress, in case the first ones are slow. */
  void tick() {
    Round round = current;
    if (round != null) {
      round.step(QuorumCheck::widen);
    }
  }

  private final class Round {
    final CompletableFuture<Long> result = new CompletableFuture<>();
    private final long term;
    private final QuorumCheck check;

    Round(long term) {
      this.term = term;
      this.check = new QuorumCheck(self.id, term, self.voters());
    }

    void step(Function<QuorumCheck, List<ServerId>> event) {
      if (result.isDone()) {
        return;
      }
      List<ServerId> next;
      Optional<Set<ServerId>> quorum;
      boolean failed;
      synchronized (this) {
        next = event.apply(check);
        quorum = check.quorum();
        failed = check.hasFailed();
      }
      if (failed || !self.leads(term)) {
        result.completeExceptionally(MasterGroup.notLeader());
      } else if (quorum.isPresent()) {
        lastQuorum = quorum.get();
        result.complete(term);
      } else {
        next.forEach(this::ask);
      }
    }

    private void ask(ServerId peer) {
      var _ =
          peers
              .link(peer)
              .ask(/* withAddresses= */ false)
              .whenComplete((status, failure) -> {
                boolean counts =
                    failure == null
                        && status.phase() == PeerStatus.Phase.VOTING
                        && !self.isOtherCluster(status);
                step(check ->
                    check.answered(
                        peer, counts ? OptionalLong.of(status.term()) : OptionalLong.empty()));
              });
    }
  }
}
