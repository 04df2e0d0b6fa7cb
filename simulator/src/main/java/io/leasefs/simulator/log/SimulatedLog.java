package io.leasefs.simulator.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.BarrierBatch;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A single master's log in memory. Entries become durable and are applied in order, some time after
 * they are appended. If the process dies or steps down, a random prefix of the pending entries
 * survives and their outcome is unknown. Entries are stored encoded, and decoded to apply them.
 */
public final class SimulatedLog implements OperationLog {
  /** The persistent state, which survives the process. */
  public static final class Kept {
    private final List<Entry> entries = new ArrayList<>();
    private long term;

    /** The state before the first entry; null for an empty one. */
    private @Nullable MasterBackup base;

    /** The log that restoring a backup creates. */
    public static Kept restoredFrom(MasterBackup backup) {
      Kept kept = new Kept();
      kept.base = backup;
      kept.term = backup.term() + 1;
      kept.entries.add(new Entry(kept.term, OperationCodec.encode(new Operation.MarkRestored())));
      return kept;
    }

    /** How many entries there are. */
    public int size() {
      return entries.size();
    }
  }

  /** A log entry. Null bytes mark the no-op that starts a term. */
  private static final class Entry {
    private final long term;
    private final byte @Nullable [] bytes;

    Entry(long term, byte @Nullable [] bytes) {
      this.term = term;
      this.bytes = bytes;
    }
  }

  private static final class Waiting {
    private final byte @Nullable [] bytes;
    private final CompletableFuture<Committed> answer;

    Waiting(byte @Nullable [] bytes, CompletableFuture<Committed> answer) {
      this.bytes = bytes;
      this.answer = answer;
    }
  }

  private final Kept kept;
  private final ReplicatedState state;
  private final ServerId self;
  private final SimulatedProcess process;
  private final EventLoop loop;
  private final long slowestNanos;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private final List<RoleListener> listeners = new ArrayList<>();
  private final BarrierBatch barriers;
  private Role role;
  private boolean committing;

  /** Replays the log. The master leads only after {@link #lead}. */
  public SimulatedLog(
      Kept kept,
      ReplicatedState state,
      ServerId self,
      SimulatedProcess process,
      EventLoop loop,
      long slowest) {
    this.kept = kept;
    this.state = state;
    this.self = self;
    this.process = process;
    this.loop = loop;
    this.slowestNanos = slowest;
    this.barriers = new BarrierBatch(() -> append(new Operation.Barrier()));
    this.role = new Role(kept.term, false, false, Optional.empty());
    if (kept.base != null) {
      kept.base.loadInto(state);
    }
    for (int i = 0; i < kept.entries.size(); i++) {
      var _ = apply(i + 1, kept.entries.get(i));
    }
  }

  private @Nullable Committed apply(long index, Entry entry) {
    if (entry.bytes == null) {
      state.skip(index);
      return null;
    }
    return state.apply(index, entry.term, OperationCodec.decode(entry.bytes));
  }

  /** Starts a new term as leader. */
  public void lead() {
    kept.term++;
    become(new Role(kept.term, true, false, Optional.of(self)));
    submit(new Waiting(null, new CompletableFuture<>()));
  }

  /** Steps down. Pending entries have an unknown outcome. */
  public void stepDown() {
    become(new Role(kept.term, false, false, Optional.empty()));
    List<Waiting> lost = new ArrayList<>(waiting);
    cutShort(true);
    for (Waiting each : lost) {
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
    int survivors = waiting.isEmpty() ? 0 : loop.random().nextInt(waiting.size() + 1);
    for (int i = 0; i < survivors; i++) {
      Entry entry = new Entry(kept.term, waiting.removeFirst().bytes);
      kept.entries.add(entry);
      if (applies) {
        var _ = apply(kept.entries.size(), entry);
      }
    }
    waiting.clear();
  }

  private void become(Role next) {
    role = next;
    listeners.forEach(listener -> listener.changed(next));
  }

  @Override
  public CompletableFuture<Committed> append(Operation operation) {
    if (!role.leading()) {
      return CompletableFuture.failedFuture(
          new LeaseFsException(ErrorCode.NOT_LEADER, "this master does not lead"));
    }
    CompletableFuture<Committed> answer = new CompletableFuture<>();
    submit(new Waiting(OperationCodec.encode(operation), answer));
    return answer;
  }

  private void submit(Waiting entry) {
    waiting.addLast(entry);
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
    int count = waiting.isEmpty() ? 0 : 1 + loop.random().nextInt(waiting.size());
    for (int i = 0; i < count && !waiting.isEmpty(); i++) {
      Waiting next = waiting.removeFirst();
      Entry entry = new Entry(kept.term, next.bytes);
      kept.entries.add(entry);
      loop.mix(entry.bytes == null ? 0 : entry.bytes.length);
      Committed committed = apply(kept.entries.size(), entry);
      if (committed == null) {
        become(new Role(kept.term, true, true, Optional.of(self)));
      } else {
        var _ = next.answer.complete(committed);
      }
    }
    committing = !waiting.isEmpty();
    if (committing) {
      commitSoon();
    }
  }

  @Override
  public CompletableFuture<Committed> barrier() {
    return barriers.barrier();
  }

  @Override
  public Role role() {
    return role;
  }

  @Override
  public void onRole(RoleListener listener) {
    listeners.add(listener);
    listener.changed(role);
  }

  @Override
  public boolean alone() {
    return true;
  }

  @Override
  public long lastApplied() {
    return state.lastApplied();
  }

  @Override
  public void close() {
    waiting.clear();
  }
}
