package io.leasefs.cli.namespace;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Sends the requests for the entries of a tree together, and reports on them in order. */
final class StepQueue {
  private static final int MAX_LOOKUPS = 32;

  /** A step waits no longer for its batch to fill, since it was chosen by a status that ages. */
  private static final long MAX_WAIT_NANOS = 1_000_000_000L;

  /**
   * The work on one entry.
   *
   * @param applied completes if a batch has made the changes; {@code done} then gets its status
   * @param alone does the work otherwise. A lone request has the hints and retries that a member of
   *     a batch lacks.
   */
  record Step(
      List<PathChange.At> changes,
      Consumer<FileStatus> done,
      Runnable alone,
      CompletableFuture<FileStatus> applied) {
    Step(List<PathChange.At> changes, Consumer<FileStatus> done, Runnable alone) {
      this(changes, done, alone, new CompletableFuture<>());
    }
  }

  private final Supplier<LeaseFs> client;
  private final Consumer<Runnable> doOrSkip;
  private final List<Step> unsent = new ArrayList<>();
  private final Deque<Step> unreported = new ArrayDeque<>();
  private long flushedNanos = System.nanoTime();

  StepQueue(Supplier<LeaseFs> client, Consumer<Runnable> doOrSkip) {
    this.client = client;
    this.doOrSkip = doOrSkip;
  }

  /** Puts a step in the next batch. Nothing is reported on it before this call has returned. */
  void add(Step step) {
    report(step);
    sendEarly(step);
  }

  /** Puts a step in the next batch, but leaves its place in the order to {@link #report}. */
  void sendEarly(Step step) {
    unsent.add(step);
  }

  void report(Step step) {
    if (unreported.size() == SmallFiles.MAX_BATCH) {
      flush();
    }
    unreported.add(step);
  }

  /** Starts a lookup now, and passes on its result after those of the earlier ones. */
  <T> void lookUp(Supplier<T> lookup, Consumer<T> use) {
    var result = CompletableFuture.supplyAsync(lookup, Thread::startVirtualThread);
    unreported.add(new Step(List.of(), _ -> {}, () -> use.accept(LeaseFs.join(result))));
    reportAllBut(MAX_LOOKUPS);
  }

  void flushIfDue() {
    if (!unsent.isEmpty() && System.nanoTime() - flushedNanos > MAX_WAIT_NANOS) {
      flush();
    }
  }

  void flush() {
    List<Step> batch = List.copyOf(unsent);
    unsent.clear();
    if (batch.size() > 1) {
      // A role that may change nothing gets one refusal for a batch, but needs one for each entry.
      Tolerated.run(() -> apply(batch), ErrorCode.PERMISSION);
    }
    reportAllBut(0);
    flushedNanos = System.nanoTime();
  }

  /** Drops the steps that are left after a failure, and reports those that have taken effect. */
  void abandon(Iterable<Step> notYetQueued) {
    notYetQueued.forEach(unreported::add);
    unreported.removeIf(step -> !step.applied.isDone());
    unsent.clear();
    reportAllBut(0);
  }

  private void apply(List<Step> batch) {
    Iterator<Step> steps = batch.iterator();
    InternalAccess.masters(client.get())
        .sendAll(
            "change " + batch.getFirst().changes.getFirst().path(),
            batch.stream().map(step -> new ChangeGroup(List.copyOf(step.changes))).toList(),
            outcome -> {
              Step step = steps.next();
              if (outcome instanceof SmallFiles.Succeeded(FileStatus status)) {
                step.applied.complete(status);
              }
            });
  }

  private void reportAllBut(int newest) {
    while (unreported.size() > newest) {
      Step step = unreported.remove();
      doOrSkip.accept(
          step.applied.isDone() ? () -> step.done.accept(step.applied.join()) : step.alone);
    }
  }
}
