package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.LogWitness.Heard;
import io.leasefs.master.cluster.OutageTimers;
import io.leasefs.master.state.StateView;
import java.util.Optional;

/**
 * One term of this master as leader: when it began, and whether it still lasts. A master that is
 * not serving has a term that has already ended. Control loop only.
 */
public final class Term {
  private final Leadership leadership;
  private final StateReads metadata;
  private final long startOrdinal;
  private final long startNanos;
  private boolean serving;

  public Term(Leadership leadership, StateReads metadata, Clock clock) {
    this.leadership = leadership;
    this.metadata = metadata;
    this.serving = leadership.serving();
    this.startOrdinal = serving ? metadata.read(StateView::lastApplied) : 0;
    this.startNanos = clock.nanos();
  }

  /** False on a follower, and once the term is over. */
  public boolean serving() {
    return serving;
  }

  /** The callbacks of {@link Proposer} and {@link TermTasks} do not run after this. */
  public void end() {
    serving = false;
  }

  /** The Raft term. */
  public long number() {
    return leadership.role().term();
  }

  /** The term as chunkservers see it, prefixed by the cluster generation. */
  public long withGeneration() {
    return Ordinal.of(metadata.read(StateView::generation), number());
  }

  /** The last ordinal applied before this term began. */
  public long startOrdinal() {
    return startOrdinal;
  }

  public long startNanos() {
    return startNanos;
  }

  /** How long chunkservers have been down, in this term and before it. */
  public OutageTimers outages() {
    return leadership.outages();
  }

  /** The error for a request that arrives while this master is not serving. */
  public LeaseFsException notServing() {
    return leadership.notServing();
  }

  /** The master that this one takes for the leader. */
  public Optional<ServerId> leader() {
    return leadership.role().leader();
  }

  /** Notes how far a chunkserver has seen the log. */
  public void serverHasSeen(ServerId server, long ordinal, long term) {
    leadership.witness.tell(server, ordinal, term);
  }

  /** A server that has seen entries which this log lacks. Conclusive only after a barrier. */
  public Optional<Heard> witnessOfLostEntries() {
    long term = withGeneration();
    return metadata.read(view ->
        leadership
            .witness
            .ahead(view.lastApplied(), term)
            .or(() -> leadership.witness.find(view.restores()::isOfAnotherRestore)));
  }
}
