package io.leasefs.master.term;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.ChangeRules;
import io.leasefs.master.state.snapshot.SnapshotReads;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * The files and trees that are being sealed or copied for a snapshot, and the changes that wait for
 * them. The log checks every copy, so this affects progress only. Control loop only.
 */
public final class WritePauses {
  /** After this, the client is told to send its request again. */
  private static final long WAIT_NANOS = 1_000_000_000L;

  /** Long enough for a client's longest retry pause, a new lease and a write. */
  private static final long MAX_TURN_NANOS = 2_000_000_000L;

  private static final class Pause {
    final long begunNanos;
    int copies;
    boolean delayedWriters;

    Pause(long begunNanos) {
      this.begunNanos = begunNanos;
    }
  }

  private final Map<FileId, Pause> pauses = new LinkedHashMap<>();

  /** The trees whose writers have been delayed, and have not had their turn yet. */
  private final Multiset<FileId> writersFirst = LinkedHashMultiset.create();

  private final Set<Consumer<Boolean>> waiting = new LinkedHashSet<>();
  private final Clock clock;
  private final StateReads metadata;
  private final TermTasks tasks;

  public WritePauses(TermContext context) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.tasks = context.tasks();
  }

  /**
   * Returns false if the tree overlaps one whose writers come first. Otherwise a series of copies
   * could keep them waiting indefinitely.
   */
  public boolean tryPause(FileId tree) {
    boolean overlaps =
        metadata.read(view ->
            writersFirst.elementSet().stream()
                .anyMatch(other ->
                    view.snapshots().isWithin(tree, other)
                        || view.snapshots().isWithin(other, tree)));
    if (!overlaps) {
      pauses.computeIfAbsent(tree, _ -> new Pause(clock.nanos())).copies++;
    }
    return !overlaps;
  }

  /** Writers that the pause has delayed then get a turn that is as long, up to a limit. */
  public void resume(FileId tree) {
    Pause pause = Objects.requireNonNull(pauses.get(tree));
    if (--pause.copies == 0) {
      pauses.remove(tree);
      if (pause.delayedWriters) {
        long turn = Math.min(MAX_TURN_NANOS, clock.nanos() - pause.begunNanos);
        tasks.after(turn, () -> writersFirst.remove(tree));
      }
    }
    release(/* resumed= */ true);
  }

  /** Whether the file's chunks should stay sealed. If so, its writer counts as delayed. */
  public boolean delays(FileId file) {
    return delaysAt((snapshots, tree) -> snapshots.isWithin(file, tree));
  }

  /** Whether the operation should wait. Copies do not, or two could wait for each other. */
  public boolean delays(Operation operation) {
    return delaysAt((snapshots, tree) -> snapshots.changes(ChangeRules.touches(operation), tree));
  }

  /** Calls back once: with true when some pause ends, or with false after a while. */
  public void await(Consumer<Boolean> waiter) {
    waiting.add(waiter);
    tasks.after(
        WAIT_NANOS,
        () -> {
          if (waiting.remove(waiter)) {
            waiter.accept(false);
          }
        });
  }

  /** Releases all waiters at the end of the term. */
  public void close() {
    release(/* resumed= */ false);
  }

  private void release(boolean resumed) {
    List<Consumer<Boolean>> released = List.copyOf(waiting);
    waiting.clear();
    released.forEach(waiter -> waiter.accept(resumed));
  }

  private boolean delaysAt(BiPredicate<SnapshotReads, FileId> test) {
    boolean delayed = false;
    for (Map.Entry<FileId, Pause> paused : pauses.entrySet()) {
      if (metadata.read(view -> test.test(view.snapshots(), paused.getKey()))) {
        delayed = true;
        if (!paused.getValue().delayedWriters) {
          paused.getValue().delayedWriters = true;
          writersFirst.add(paused.getKey());
        }
      }
    }
    return delayed;
  }
}
