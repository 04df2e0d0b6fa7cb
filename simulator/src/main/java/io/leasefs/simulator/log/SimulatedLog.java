package io.leasefs.simulator.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A single master's log in memory. Entries become durable and are applied in order, some time after
 * they are appended. If the process dies or steps down, a random prefix of the pending entries
 * survives and their outcome is unknown. Entries are stored encoded, and decoded to apply them.
 */
public final class SimulatedLog extends MemoryLog {
  /** The persistent state, which survives the process. */
  public static final class Kept {
    private final List<LogEntry> entries = new ArrayList<>();
    private long term;

    /** The state before the first entry; null for an empty one. */
    private @Nullable MasterBackup base;

    /** The log that restoring a backup creates. */
    public static Kept restoredFrom(MasterBackup backup) {
      Kept kept = new Kept();
      kept.base = backup;
      kept.term = backup.term() + 1;
      kept.entries.add(
          new LogEntry(kept.term, OperationCodec.encode(new Operation.MarkRestored())));
      return kept;
    }

    /** How many entries there are. */
    public int size() {
      return entries.size();
    }
  }

  private final Kept kept;

  private final long slowestNanos;

  private boolean committing;

  /** Replays the log. The master leads only after {@link #lead}. */
  public SimulatedLog(
      Kept kept,
      ReplicatedState state,
      SimulatedProcess process,
      LogWatcher watcher,
      long slowest) {
    super(state, kept.term, process, watcher);
    this.kept = kept;

    this.slowestNanos = slowest;
    if (kept.base != null) {
      kept.base.loadInto(state);
    }
    for (int i = 0; i < kept.entries.size(); i++) {
      var _ = kept.entries.get(i).applyTo(state, i + 1);
    }
  }

  /** Starts a new term as leader. */
  public void lead() {
    beginTerm(++kept.term);
  }

  /** Steps down. Pending entries have an unknown outcome. */
  public void stepDown() {
    become(new Role(kept.term, false, false, Optional.empty()));
    List<Proposal> lost = new ArrayList<>(pending);
    cutShort(true);
    for (Proposal each : lost) {
      var _ =
          each.answer.completeExceptionally(
              new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "the leader stepped down"));
    }
  }

  /** Called when the process dies. A random prefix of the pending entries survives. */
  public void died() {
    cutShort(false);
  }

  private void cutShort(boolean applies) {
    int survivors = pending.isEmpty() ? 0 : loop.random().nextInt(pending.size() + 1);
    for (int i = 0; i < survivors; i++) {
      LogEntry entry = new LogEntry(kept.term, pending.removeFirst().bytes);
      kept.entries.add(entry);
      if (applies) {
        var _ = entry.applyTo(state, kept.entries.size());
      }
    }
    pending.clear();
  }

  @Override
  void submitted(Proposal proposal) {
    if (!committing) {
      committing = true;
      commitSoon();
    }
  }

  private void commitSoon() {
    long delay = 100_000 + (long) (loop.random().nextDouble() * slowestNanos);
    var _ = loop.post(process, delay, "log", this::commit);
  }

  private void commit() {
    int count = pending.isEmpty() ? 0 : 1 + loop.random().nextInt(pending.size());
    for (int i = 0; i < count && !pending.isEmpty(); i++) {
      Proposal next = pending.removeFirst();
      LogEntry entry = new LogEntry(kept.term, next.bytes);
      kept.entries.add(entry);
      loop.mix(next.bytes == null ? 0 : next.bytes.length);
      answer(next, kept.term, entry.applyTo(state, kept.entries.size()));
    }
    committing = !pending.isEmpty();
    if (committing) {
      commitSoon();
    }
  }

  @Override
  public boolean alone() {
    return true;
  }
}
