package io.leasefs.mirror;

import com.google.common.base.Ascii;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Tells the leaders how the mirror is doing, for their status and metrics. Thread-safe. */
final class Reporter {
  /** A run that meets the same obstacle again sends little, and fails within this time. */
  private static final long RECOVERY_NANOS = 3_000_000_000L;

  // Guarded by this.
  private Optional<TreeTransfer> transfer = Optional.empty();
  private boolean running;
  private long startNanos;
  private long earlyBytes;
  private String error = "";
  private String gaps = "";
  private Map<ErrorCode, String> causes = Map.of();

  /** The gaps of a round that is being logged, which a check of the last round cannot find. */
  private String nextGaps = "";

  synchronized void sending(TreeTransfer current, long nowNanos) {
    transfer = Optional.of(current);
    running = true;
    startNanos = nowNanos;
    earlyBytes = 0;
    nextGaps = "";
  }

  synchronized void succeeded(Gaps found) {
    transfer = Optional.empty();
    running = false;
    error = "";
    gaps = found.describe();
    causes = found.causes();
    nextGaps = "";
  }

  /**
   * Tells both leaders of a round's gaps. Call it before the round is logged, so that neither says
   * that all is well afterwards, even if this process dies.
   */
  CompletableFuture<Void> announce(Gaps found, Side source, Side standby, Attempt attempt) {
    if (found.isEmpty()) {
      return Futures.done();
    }
    synchronized (this) {
      nextGaps = found.describe();
    }
    return CompletableFuture.allOf(
        source.site.named(send(source, attempt)), standby.site.named(send(standby, attempt)));
  }

  synchronized void failed(LeaseFsException failure) {
    running = false;
    error = String.valueOf(failure.getMessage());
  }

  /** Adds the causes of the last round's gaps, which a check between rounds cannot find. */
  synchronized String describe(Gaps found) {
    return new Gaps(found.skipped(), causes, found.unreadable()).describe();
  }

  /** Takes a file that a check has found. A check can take minutes if there are many. */
  synchronized void standbyCannotRead(String path, BooleanSupplier isCurrent) {
    if (gaps.isEmpty()) {
      standbyChecked("the standby cannot read at least 1 file (" + path + ")", isCurrent);
    }
  }

  /** Takes the result of a check between rounds, unless a later round has ended meanwhile. */
  synchronized void standbyChecked(String found, BooleanSupplier isCurrent) {
    if (isCurrent.getAsBoolean()) {
      gaps = found;
    }
  }

  /** Whether something has failed since the last progress. */
  synchronized boolean isFailing() {
    return !error.isEmpty();
  }

  /** A fenced attempt vouches for nothing, because the sides may have changed roles. */
  private synchronized Report current(Attempt attempt) {
    long nowNanos = attempt.now();
    Optional<TreeTransfer.Totals> totals = transfer.map(TreeTransfer::totals);
    long bytesSent = totals.map(TreeTransfer.Totals::bytesSent).orElse(0L);
    if (nowNanos - startNanos < RECOVERY_NANOS) {
      earlyBytes = bytesSent;
    } else if (running && bytesSent > earlyBytes) {
      error = "";
    }
    String known = nextGaps.isEmpty() ? gaps : nextGaps;
    String failure =
        error.isEmpty() ? attempt.fenced().map(Throwable::getMessage).orElse("") : error;
    String text = failure.isEmpty() || known.isEmpty() ? failure + known : failure + "; " + known;
    return new Report(
        totals.map(TreeTransfer.Totals::bytesLeft).orElse(0L),
        Ascii.truncate(text, MirrorApi.MAX_TEXT, "..."));
  }

  /** Aborts the attempt if the side no longer admits it, which an idle mirror would not notice. */
  CompletableFuture<Void> report(Side side, Attempt attempt) {
    long token = side.state().token();
    return send(side, attempt)
        .exceptionallyCompose(thrown -> {
          LeaseFsException failure = Futures.failureOf(thrown);
          if (Attempt.fences(failure) && side.keepsToken(token)) {
            attempt.abort(failure);
          }
          return Futures.done();
        });
  }

  private CompletableFuture<Void> send(Side side, Attempt attempt) {
    return side.site.mirrors().report(side.state(), () -> current(attempt));
  }
}
