package io.leasefs.master.log;

import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * One confirmation that a leader has not been replaced, with no log write and no clock.
 *
 * <p>A new leader needs a quorum in a higher term. If a quorum is still in this term after the
 * check began, there was no new leader when it began. Not thread-safe.
 */
public final class QuorumCheck {
  private final long term;
  private final Voters voters;
  private final Set<ServerId> asked = new TreeSet<>();
  private final Set<ServerId> confirmed = new TreeSet<>();
  private final Set<ServerId> possible;

  /** The caller is the leader of {@code term} now. */
  public QuorumCheck(ServerId self, long term, Voters voters) {
    this.term = term;
    this.voters = voters;
    this.possible = voters.all();
    asked.add(self);
    confirmed.add(self);
  }

  /** Whom to ask first: the last check's quorum if it still is one, otherwise everyone. */
  public List<ServerId> begin(Set<ServerId> lastQuorum) {
    return voters.isQuorum(lastQuorum) ? ask(lastQuorum) : widen();
  }

  /** The peers that were not asked yet; for use when an answer is late or negative. */
  public List<ServerId> widen() {
    return ask(possible);
  }

  private List<ServerId> ask(Set<ServerId> peers) {
    List<ServerId> fresh = new ArrayList<>();
    for (ServerId peer : peers) {
      if (possible.contains(peer) && asked.add(peer)) {
        fresh.add(peer);
      }
    }
    return fresh;
  }

  /** Records a peer's term, or that it gave none. Returns whom to ask next. */
  public List<ServerId> answered(ServerId peer, OptionalLong peerTerm) {
    if (peerTerm.isPresent() && peerTerm.getAsLong() == term) {
      confirmed.add(peer);
      return List.of();
    }
    possible.remove(peer);
    return widen();
  }

  /** The masters that confirmed, once they are a quorum. */
  public Optional<Set<ServerId>> quorum() {
    return voters.isQuorum(confirmed) ? Optional.of(new TreeSet<>(confirmed)) : Optional.empty();
  }

  public boolean hasFailed() {
    return !voters.isQuorum(possible);
  }
}
