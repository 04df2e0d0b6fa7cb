package io.leasefs.simulator.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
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

  private static final class Waiting {
    private final byte @Nullable [] bytes;
    private final CompletableFuture<Committed> answer;

    Waiting(byte @Nullable [] bytes, CompletableFuture<Committed> answer) {
      this.bytes = bytes;
      this.answer = answer;
    }
  }

  private final Kept kept;
  private final ServerId self;
  private final SimulatedProcess process;
  private final EventLoop loop;
  private final long slowestNanos;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private boolean committing;

  /** Replays the log. The master leads only after {@link #lead}. */
  public SimulatedLog(
      Kept kept,
      ReplicatedState state,
      SimulatedProcess process,
      LogWatcher watcher,
      long slowest) {
    super(state, kept.term, watcher);
    this.kept = kept;
    this.self = new ServerId(process.host().name());
    this.process = process;
    this.loop = process.host().loop();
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
    kept.term++;
    become(new Role(kept.term, true, false, Optional.of(self)));
    submit(null, new CompletableFuture<>());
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
      LogEntry entry = new LogEntry(kept.term, waiting.removeFirst().bytes);
      kept.entries.add(entry);
      if (applies) {
        var _ = entry.applyTo(state, kept.entries.size());
      }
    }
    waiting.clear();
  }

  @Override
  void submit(byte @Nullable [] bytes, CompletableFuture<Committed> answer) {
    waiting.addLast(new Waiting(bytes, answer));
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
      LogEntry entry = new LogEntry(kept.term, next.bytes);
      kept.entries.add(entry);
      loop.mix(next.bytes == null ? 0 : next.bytes.length);
      Committed committed = entry.applyTo(state, kept.entries.size());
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
  public boolean alone() {
    return true;
  }

  @Override
  public void close() {
    waiting.clear();
  }
}
