package io.leasefs.master.cache;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.cache.lease.Blocker;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.TermTasks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The operations and requests that wait at the {@link CacheGate}. Control loop only. */
final class Waiters {
  /** Revokes one slice of what is in a request's way. */
  interface Check {
    /** Returns null if the request may proceed. */
    @Nullable Blocker blocker(BooleanSupplier more);
  }

  /**
   * An operation or another request.
   *
   * @param refuse fails it instead; empty for the master's own work, which no client would repeat
   */
  record Waiter(
      Check check,
      Runnable proceed,
      Optional<Consumer<LeaseFsException>> refuse,
      CompletableFuture<?> result) {}

  private final TermTasks tasks;
  private final Supplier<Slice> slices;
  private final Runnable publish;

  /** Each waiter that is not due, under one of the holders that block it. */
  private final Map<CacheHolder, List<Waiter>> byHolder = new LinkedHashMap<>();

  /** Those whose holder has answered or ended, and those with more to revoke. */
  private final Queue<Waiter> due = new ArrayDeque<>();

  private int queuedChecks;
  private int count;
  private long delayed;

  /**
   * @param publish sends new revocations
   */
  Waiters(TermTasks tasks, Supplier<Slice> slices, Runnable publish) {
    this.tasks = tasks;
    this.slices = slices;
    this.publish = publish;
  }

  /** Returns whether it has to wait. */
  boolean enter(Waiter waiter) {
    boolean waits = !proceedOrWait(waiter);
    if (waits) {
      delayed++;
    }
    publish.run();
    return waits;
  }

  /** Checks a request that cannot wait. */
  boolean isBlocked(Check check) {
    boolean blocked = check.blocker(slices.get()::take) != null;
    publish.run();
    return blocked;
  }

  /** Checks those again that wait for these holders. */
  void resume(List<CacheHolder> holders) {
    for (CacheHolder holder : holders) {
      List<Waiter> waiters = byHolder.remove(holder);
      if (waiters != null) {
        due.addAll(waiters);
      }
    }
    try {
      if (queuedChecks == 0 && !due.isEmpty()) {
        Slice slice = slices.get();
        for (int left = due.size(); left > 0 && slice.take(); left--) {
          checkNext();
        }
      }
    } finally {
      queueChecks();
    }
  }

  /** Fails the clients' requests that wait for a holder, each in a task of its own. */
  void refuse(CacheHolder holder, LeaseFsException reason) {
    List<Waiter> waiters = byHolder.get(holder);
    if (waiters == null) {
      return;
    }
    for (Waiter waiter : waiters) {
      if (waiter.refuse().isPresent()) {
        count--;
        tasks.background(waiter.result(), () -> waiter.refuse().get().accept(reason));
      }
    }
    waiters.removeIf(waiter -> waiter.refuse().isPresent());
    publish.run();
  }

  int countFor(CacheHolder holder) {
    return byHolder.getOrDefault(holder, List.of()).size();
  }

  int count() {
    return count;
  }

  /** How many have had to wait in this term. */
  long delayed() {
    return delayed;
  }

  List<CompletableFuture<?>> results() {
    return Stream.concat(due.stream(), byHolder.values().stream().flatMap(List::stream))
        .<CompletableFuture<?>>map(Waiter::result)
        .toList();
  }

  /** Each due waiter gets a task, so that it has the same share of the loop as a new request. */
  private void queueChecks() {
    for (; queuedChecks < due.size(); queuedChecks++) {
      tasks.background(() -> {
        queuedChecks--;
        checkNext();
        publish.run();
      });
    }
  }

  private void checkNext() {
    if (!due.isEmpty()) {
      count--;
      proceedOrWait(due.remove());
    }
  }

  private boolean proceedOrWait(Waiter waiter) {
    Blocker blocker = waiter.check().blocker(slices.get()::take);
    if (blocker == null) {
      waiter.proceed().run();
      return true;
    }
    count++;
    if (blocker instanceof CacheHolder holder) {
      byHolder.computeIfAbsent(holder, _ -> new ArrayList<>()).add(waiter);
    } else {
      due.add(waiter);
      queueChecks();
    }
    return false;
  }
}
