package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.Written;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SealedChunk;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends extents to the end of a file through one opening, several at a time. After one fails, all
 * later ones do. One call at a time.
 */
final class AppendPipeline {
  private static final long CLOSE_PAUSE_NANOS = 1_000_000_000L;
  private static final int MAX_CLOSE_ATTEMPTS = 100;

  private final FileContext context;
  private final AsyncAppender appender;
  private final FileSync fileSync;
  private final Consumer<Throwable> lost;
  private final long startNanos;
  private final ArrayDeque<CompletableFuture<Void>> inFlight = new ArrayDeque<>();
  private volatile Optional<AppendResult> newest = Optional.empty();
  private volatile Optional<SealedChunk> seal = Optional.empty();
  private volatile boolean failed;
  private boolean sent;

  /** Whether a close must still have bytes fsynced, or report that it cannot. */
  private volatile boolean unfinished;

  private long end;

  /**
   * @param length the file's length, which matters only if the opening is exclusive
   * @param lost is told if acknowledged bytes are not on disk when a close needs them there
   */
  AppendPipeline(
      FileContext context, AsyncAppender appender, long length, Consumer<Throwable> lost) {
    this.lost = lost;
    this.context = context;
    this.appender = appender;
    this.fileSync = context.fileSync(appender);
    this.startNanos = context.now();
    this.end = length;
  }

  /** Whether the extent belongs at the end of the file. Only an exclusive writer can know. */
  boolean continuesWith(Extent extent) {
    return !failed && extent.offset == end;
  }

  /** Whether the file has no bytes. Only an exclusive writer can know. */
  boolean isEmpty() {
    return end == 0;
  }

  boolean hasFailed() {
    return failed;
  }

  long ageNanos() {
    return context.now() - startNanos;
  }

  /** Sends a claimed extent. Completes when there is room for the next. */
  CompletableFuture<Void> send(Extent extent) {
    transmit(extent, false);
    while (!inFlight.isEmpty() && inFlight.element().isDone()) {
      Futures.ignore(inFlight.remove());
    }
    return inFlight.size() < context.framesInFlight() ? Futures.done() : inFlight.element();
  }

  private void transmit(Extent extent, boolean endsChunk) {
    ByteBuffer payload = extent.bytes();
    end += extent.length();
    unfinished = !endsChunk && appender.syncsOnClose();
    track(
        extent.isAppend()
            ? appender.appendNext(payload, Checksums.of(payload, Frame.PIECE), endsChunk)
            : appender.appendCut(payload, endsChunk),
        written -> extent.finish(written.sentOnce()),
        failure -> {
          // A buffered extent's failure is a loss, which every close reports.
          if (!extent.writers.isEmpty()) {
            unfinished = false;
          }
          extent.fail(failure, false);
        });
  }

  private void track(
      CompletableFuture<Written> frame,
      Consumer<Written> onAcknowledged,
      Consumer<Throwable> onFailed) {
    sent = true;
    inFlight.add(
        frame.handle((written, failure) -> {
          if (failure != null) {
            failed = true;
            onFailed.accept(failure);
          } else {
            seal = written.seal();
            newest = written.result().or(() -> newest);
            onAcknowledged.accept(written);
          }
          return null;
        }));
  }

  /** Completes when every extent has been acknowledged or has failed. */
  CompletableFuture<Void> settle() {
    CompletableFuture<Void> all =
        CompletableFuture.allOf(inFlight.toArray(CompletableFuture<?>[]::new));
    inFlight.clear();
    return all;
  }

  /** Has the replicas of all the file's chunks fsync them. Call {@link #settle} first. */
  CompletableFuture<Void> sync() {
    return fileSync.sync(newest).thenRun(() -> unfinished = false);
  }

  /** Like {@link #settle}, and has the extents fsynced if a close needs that. Never fails. */
  CompletableFuture<Void> finish() {
    boolean needed = unfinished;
    unfinished = false;
    if (needed && !failed) {
      track(appender.finish(), written -> {}, lost);
    } else if (needed && newest.isPresent()) {
      // The stream has ended with a write whose caller got the failure.
      return settle()
          .thenCompose(settled -> sync())
          .exceptionally(failure -> {
            lost.accept(failure);
            return null;
          });
    }
    return settle();
  }

  /**
   * Sends a last, claimed extent and closes the opening. Never fails, because acknowledged bytes
   * stay in the file even if the master never receives the close.
   */
  CompletableFuture<Void> close(@Nullable Extent last, Optional<Long> writtenMillis) {
    boolean small =
        appender.isExclusive()
            && !sent
            && appender.status().chunkCount() == 0
            && (last == null || last.length() <= SmallFiles.MAX_FILE_BYTES);
    return small ? closeSmall(last, writtenMillis) : closeLarge(last, writtenMillis);
  }

  private CompletableFuture<Void> closeSmall(
      @Nullable Extent content, Optional<Long> writtenMillis) {
    ByteBuffer bytes = content == null ? ByteBuffer.allocate(0) : content.bytes();
    CompletableFuture<Optional<FileStatus>> closing =
        context.smallFiles().closeWritten(appender, bytes, writtenMillis);
    return closing
        .thenCompose(closed -> {
          if (closed.isEmpty()) {
            return closeLarge(content, writtenMillis);
          }
          if (content != null) {
            content.finish(true);
          }
          return Futures.done();
        })
        .exceptionallyCompose(failure -> {
          if (content != null) {
            content.fail(failure, true);
          }
          return closeOpening(Optional.empty(), Optional.empty(), 1);
        });
  }

  private CompletableFuture<Void> closeLarge(@Nullable Extent last, Optional<Long> writtenMillis) {
    boolean seals = appender.isExclusive();
    if (last != null) {
      transmit(last, seals);
    } else if (seals && sent && !failed) {
      track(appender.seal(), written -> {}, unfinished ? lost : failure -> {});
      unfinished = false;
    }
    return CompletableFuture.allOf(context.marks().send(appender.status().id()), finish())
        .thenCompose(
            settled -> closeOpening(seals && !failed ? seal : Optional.empty(), writtenMillis, 1));
  }

  /**
   * An opening lasts as long as its session, so an unanswered close is repeated in the background.
   */
  private CompletableFuture<Void> closeOpening(
      Optional<SealedChunk> sealed, Optional<Long> writtenMillis, int attempt) {
    return appender
        .closeWritten(sealed, writtenMillis)
        .<Void>thenApply(status -> null)
        .exceptionallyCompose(failure -> {
          if (sealed.isPresent() && Futures.failedWith(failure, ErrorCode.STALE_VERSION)) {
            return closeOpening(Optional.empty(), writtenMillis, attempt);
          }
          if (Futures.failureOf(failure).code().reaction() == ErrorCode.Reaction.RETRY
              && attempt < MAX_CLOSE_ATTEMPTS) {
            Futures.ignore(
                Futures.start(() -> context.edges().pause(CLOSE_PAUSE_NANOS))
                    .thenCompose(over -> closeOpening(sealed, writtenMillis, attempt + 1)));
          }
          return Futures.done();
        });
  }
}
