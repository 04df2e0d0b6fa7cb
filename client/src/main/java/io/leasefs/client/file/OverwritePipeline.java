package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorCode;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends extents to their offsets in a file, several at a time. One call at a time.
 *
 * <p>Retries can reorder the writes in flight, so an extent waits for each earlier one that it
 * overlaps. It also waits for one that it continues, so that a failure leaves a prefix of a
 * sequential writer's bytes. Only one write at a time may make the file longer.
 *
 * <p>After a failure, nothing is sent until all writes in flight have ended. The next frame's floor
 * then keeps a write with an unknown outcome from being applied after it. A write that starts past
 * the end is sent at that point, after the file has been extended.
 */
final class OverwritePipeline {
  private final long maxBytes;
  private final Supplier<CompletableFuture<Void>> gate;
  private final Predicate<Extent> claim;
  private final LongFunction<CompletableFuture<Void>> grow;
  private final Runnable requestSettle;

  /** Oldest first. Successful writes are removed once they are at the head. */
  private final ArrayDeque<Write> window = new ArrayDeque<>();

  private long windowBytes;
  private volatile boolean failed;

  /**
   * @param gate completes when {@code claim} can decide
   * @param claim decides whether an extent is still to be sent
   * @param grow extends the file to a length; it is called while no write is in flight
   * @param requestSettle has {@link #settle} called soon; it runs on any thread
   */
  OverwritePipeline(
      long maxBytes,
      Supplier<CompletableFuture<Void>> gate,
      Predicate<Extent> claim,
      LongFunction<CompletableFuture<Void>> grow,
      Runnable requestSettle) {
    this.maxBytes = maxBytes;
    this.gate = gate;
    this.claim = claim;
    this.grow = grow;
    this.requestSettle = requestSettle;
  }

  /** Completes when the extent is in flight, or has been dropped. */
  CompletableFuture<Void> send(AsyncEditor editor, Extent extent) {
    Write awaited = firstObstacle(editor, extent);
    // A write sets the flag before it ends, so this check must come second.
    if (failed) {
      return settle().thenCompose(settled -> send(editor, extent));
    }
    if (awaited != null) {
      return awaited.ended.thenCompose(ended -> send(editor, extent));
    }
    CompletableFuture<Void> decidable = gate.get();
    if (!decidable.isDone()) {
      return decidable.thenCompose(passed -> send(editor, extent));
    }
    if (claim.test(extent)) {
      Write write = new Write(editor, extent);
      window.add(write);
      windowBytes += extent.length();
      write.start();
    }
    return Futures.done();
  }

  /** Returns a write that must end before the extent may be sent, if there is one. */
  private @Nullable Write firstObstacle(AsyncEditor editor, Extent extent) {
    while (!window.isEmpty() && window.element().ended.isDone() && !failed) {
      windowBytes -= window.remove().extent.length();
    }
    if (window.size() >= Frame.WINDOW || windowBytes + extent.length() > maxBytes) {
      return window.peek();
    }
    boolean lengthens = extent.end() > editor.knownLength();
    for (Write earlier : window) {
      boolean touches =
          extent.offset <= earlier.extent.end() && earlier.extent.offset < extent.end();
      if ((touches || (lengthens && earlier.lengthens)) && !earlier.ended.isDone()) {
        return earlier;
      }
    }
    return null;
  }

  /** Completes when every extent has been acknowledged or has failed. */
  CompletableFuture<Void> settle() {
    CompletableFuture<Void> all = Futures.forAll(window, write -> write.ended);
    for (Write write : window) {
      all = all.thenCompose(earlier -> write.repeatIfPastEnd());
    }
    window.clear();
    windowBytes = 0;
    return all.thenRun(() -> failed = false);
  }

  /** One claimed extent, which takes one atomic write for each chunk that it touches. */
  private final class Write {
    final Extent extent;
    final boolean lengthens;

    /** Completes when the extent has ended, or may be past the end. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final AsyncEditor editor;
    private ByteBuffer unwritten;
    private boolean pastEnd;

    Write(AsyncEditor editor, Extent extent) {
      this.editor = editor;
      this.extent = extent;
      this.lengthens = extent.end() > editor.knownLength();
      // The editor's frames can outlive the write, so they must not use a shared buffer.
      this.unwritten = extent.unsharedBytes();
    }

    void start() {
      if (extent.offset > editor.knownLength()) {
        // Measuring the file is faster than resolving a refused write.
        failed = true;
        pastEnd = true;
        requestSettle.run();
        ended.complete(null);
        return;
      }
      Futures.ignore(
          Futures.start(this::writeRest)
              .whenComplete((written, failure) -> {
                if (failure != null) {
                  failed = true;
                  pastEnd = Futures.failedWith(failure, ErrorCode.INVALID_ARGUMENT);
                }
                if (pastEnd) {
                  requestSettle.run();
                } else {
                  end(failure);
                }
              })
              .whenComplete((written, failure) -> ended.complete(null)));
    }

    CompletableFuture<Void> repeatIfPastEnd() {
      if (!pastEnd) {
        return Futures.done();
      }
      return Futures.whenOver(
          Futures.start(() -> grow.apply(offset()))
              .thenCompose(grown -> writeRest())
              .whenComplete((written, failure) -> end(failure)));
    }

    private CompletableFuture<Void> writeRest() {
      return editor
          .write(offset(), unwritten.slice())
          .thenCompose(part -> {
            unwritten.position(unwritten.position() + part.bytes());
            return unwritten.hasRemaining() ? writeRest() : Futures.done();
          });
    }

    private long offset() {
      return extent.offset + unwritten.position();
    }

    private void end(@Nullable Throwable failure) {
      // The write stays in the window until the file's next call, but its bytes must not.
      unwritten = ByteBuffer.allocate(0);
      if (failure == null) {
        extent.finish(true);
      } else {
        extent.fail(failure, true);
      }
    }
  }
}
