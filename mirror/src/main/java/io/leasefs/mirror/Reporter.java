package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Tells the leaders how the mirror is doing, for their status and metrics. Thread-safe. */
final class Reporter {
  private volatile Optional<TreeTransfer> transfer = Optional.empty();
  private volatile String error = "";

  void sending(TreeTransfer current) {
    transfer = Optional.of(current);
  }

  void succeeded() {
    transfer = Optional.empty();
    error = "";
  }

  void failed(LeaseFsException failure) {
    String text = String.valueOf(failure.getMessage());
    error = text.substring(0, Math.min(text.length(), MirrorApi.MAX_TEXT));
  }

  /** Whether something has failed since the last complete round. */
  boolean isFailing() {
    return !error.isEmpty();
  }

  /** Aborts the attempt if the side no longer admits it, which an idle mirror would not notice. */
  CompletableFuture<Void> report(Side side, Attempt attempt) {
    long token = side.state().token();
    long bytesLeft = transfer.map(current -> current.totals().bytesLeft()).orElse(0L);
    return side.site
        .mirrors()
        .report(side.state(), new Report(bytesLeft, error))
        .exceptionallyCompose(
            thrown -> {
              LeaseFsException failure = Futures.failureOf(thrown);
              if ((failure.code() == ErrorCode.FENCED || failure.code() == ErrorCode.NOT_FOUND)
                  && side.keepsToken(token)) {
                attempt.abort(failure);
              }
              return Async.done();
            });
  }
}
