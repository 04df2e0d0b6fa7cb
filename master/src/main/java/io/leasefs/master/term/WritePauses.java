package io.leasefs.master.term;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.namespace.SnapshotReads;
import java.util.LinkedHashSet;
import java.util.List;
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

  private final Multiset<FileId> trees = LinkedHashMultiset.create();
  private final Set<Consumer<Boolean>> waiting = new LinkedHashSet<>();
  private final LeaderContext context;

  WritePauses(LeaderContext context) {
    this.context = context;
  }

  public void pause(FileId tree) {
    trees.add(tree);
  }

  public void resume(FileId tree) {
    trees.remove(tree);
    release(true);
  }

  /** Whether the file's chunks should stay sealed. */
  public boolean covers(FileId file) {
    return anyTree((snapshots, tree) -> snapshots.isWithin(file, tree));
  }

  /** Whether the operation should wait. Copies do not, or two could wait for each other. */
  public boolean covers(Operation operation) {
    return !(operation instanceof CopyTree)
        && anyTree((snapshots, tree) -> snapshots.changes(operation, tree));
  }

  /** Calls back once: with true when some pause ends, or with false after a while. */
  public void await(Consumer<Boolean> waiter) {
    waiting.add(waiter);
    context.after(
        WAIT_NANOS,
        () -> {
          if (waiting.remove(waiter)) {
            waiter.accept(false);
          }
        });
  }

  void close() {
    release(false);
  }

  private void release(boolean resumed) {
    List<Consumer<Boolean>> released = List.copyOf(waiting);
    waiting.clear();
    released.forEach(waiter -> waiter.accept(resumed));
  }

  private boolean anyTree(BiPredicate<SnapshotReads, FileId> test) {
    return !trees.isEmpty()
        && context.read(
            view ->
                trees.elementSet().stream().anyMatch(tree -> test.test(view.snapshots(), tree)));
  }
}
