package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at a procedure, which any thread can abort. Aborting only ends waits and transfers
 * early: it is the fencing tokens that make a former mirror harmless.
 */
final class Attempt {
  private static final long POLL_NANOS = 100_000_000;

  final MirrorOptions options;

  /** The procedure's latest lock, which an earlier attempt may have been unable to release. */
  final AtomicLong lockToken;

  private final ClientEdges edges;
  private final Consumer<MirrorEvent> events;
  private volatile @Nullable LeaseFsException aborted;

  /** Ends the present wait or transfer. An attempt has one at a time. */
  private volatile Runnable interrupt = () -> {};

  Attempt(
      ClientEdges edges,
      MirrorOptions options,
      Consumer<MirrorEvent> events,
      AtomicLong lockToken) {
    this.edges = edges;
    this.options = options;
    this.events = events;
    this.lockToken = lockToken;
  }

  /** The first reason stays. */
  void abort(LeaseFsException reason) {
    synchronized (this) {
      if (aborted == null) {
        aborted = reason;
      }
    }
    interrupt.run();
  }

  boolean isAborted() {
    return aborted != null;
  }

  /** Why it has lost its lock or its admission. Its present request may take long to end. */
  Optional<LeaseFsException> fenced() {
    return Optional.ofNullable(aborted).filter(Attempt::fences);
  }

  static boolean fences(LeaseFsException failure) {
    return failure.code() == ErrorCode.FENCED || failure.code() == ErrorCode.NOT_FOUND;
  }

  /** Fails if the attempt has been aborted. */
  CompletableFuture<Void> check() {
    LeaseFsException reason = aborted;
    return reason == null ? Futures.done() : failedFuture(reason);
  }

  /** Waits for work that {@code cancel} ends early. */
  <T> CompletableFuture<T> await(CompletableFuture<T> work, Runnable cancel) {
    interrupt = cancel;
    if (isAborted()) {
      cancel.run();
    }
    return work.handle((_, _) -> true).thenCompose(_ -> check()).thenCompose(_ -> work);
  }

  /** Returns true after this time. */
  CompletableFuture<Boolean> sleep(long nanos) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    Scheduler.Cancellable timer =
        edges.scheduler().after(Math.max(0, nanos), () -> over.complete(true));
    return await(
        over,
        () -> {
          timer.cancel();
          over.complete(true);
        });
  }

  /** Polls until a condition holds. */
  CompletableFuture<Void> until(Supplier<CompletableFuture<Boolean>> condition) {
    return Futures.repeat(
        () -> condition.get().thenCompose(met -> met ? completedFuture(false) : sleep(POLL_NANOS)));
  }

  long now() {
    return edges.clock().nanos();
  }

  void tell(MirrorEvent event) {
    events.accept(event);
  }

  void notice(String text) {
    tell(new MirrorEvent.Notice(text));
  }
}
