package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Opens one file at the master, waiting while another client is its exclusive writer. */
final class WriterOpener {
  /** Outlasts the session of an exclusive writer that has died. */
  private static final long MAX_WAIT_NANOS = 70_000_000_000L;

  /** A longer attempt has waited for a master, while the other writer could not close the file. */
  private static final long MAX_ATTEMPT_NANOS = 5_000_000_000L;

  private static final long MIN_PAUSE_NANOS = 20_000_000L;
  private static final long MAX_PAUSE_NANOS = 500_000_000L;
  private static final int OWNER_WRITE = 0200;

  private final FileContext context;
  private final FileId file;
  private final FilePath address;
  private final Supplier<CompletableFuture<Void>> endOwnStream;

  /**
   * @param endOwnStream runs before each attempt, because the exclusive writer may be this client
   */
  WriterOpener(
      FileContext context,
      FileId file,
      FilePath address,
      Supplier<CompletableFuture<Void>> endOwnStream) {
    this.context = context;
    this.file = file;
    this.address = address;
    this.endOwnStream = endOwnStream;
  }

  /** Whether the application has already been allowed to open the file for writing. */
  enum Permission {
    UNCHECKED,
    GRANTED
  }

  CompletableFuture<AsyncEditor> editor(Permission permission) {
    return open(() -> context.openEditor(address, 0), permission);
  }

  CompletableFuture<AsyncAppender> appender(Permission permission) {
    return open(() -> context.openings().openForWrite(address, 0), permission);
  }

  CompletableFuture<FileStatus> status() {
    // A lookup by path would recall this client's own delegation.
    return context
        .router()
        .ask("stat " + address, master -> master.layout(file, 0, 0))
        .thenApply(FileLayout::status);
  }

  private <T> CompletableFuture<T> open(
      Supplier<CompletableFuture<T>> opening, Permission permission) {
    boolean checked = permission == Permission.GRANTED;
    CompletableFuture<T> result = new CompletableFuture<>();
    long waitNanos = checked ? MAX_WAIT_NANOS : context.timeoutNanos();
    attempt(checked ? () -> asOwner(opening) : opening, context.now(), waitNanos, result);
    return result;
  }

  private <T> void attempt(
      Supplier<CompletableFuture<T>> opening,
      long startNanos,
      long waitNanos,
      CompletableFuture<T> result) {
    long attemptNanos = context.now();
    Futures.onDone(
        endOwnStream.get().thenCompose(ended -> opening.get()),
        result::complete,
        failure -> {
          long excused = Math.max(0, context.now() - attemptNanos - MAX_ATTEMPT_NANOS);
          long waited = context.now() - startNanos - excused;
          if (failure.code() != ErrorCode.FILE_IN_USE || waited > waitNanos) {
            result.completeExceptionally(failure);
            return;
          }
          long pause = Math.min(MAX_PAUSE_NANOS, Math.max(MIN_PAUSE_NANOS, waited / 20));
          Futures.onDone(
              Futures.start(() -> context.edges().pause(pause)),
              over -> attempt(opening, startNanos + excused, waitNanos, result),
              result::completeExceptionally);
        });
  }

  /**
   * A descriptor stays writable whatever the file's mode, which programs use to create read-only
   * files. In secure mode the owner therefore needs write permission for a moment.
   */
  private <T> CompletableFuture<T> asOwner(Supplier<CompletableFuture<T>> opening) {
    CompletableFuture<T> first = opening.get();
    return first.exceptionallyCompose(failure ->
        !Futures.failedWith(failure, ErrorCode.PERMISSION)
                || Futures.failureOf(failure).reason() == ErrorReason.OBJECT_LOCKED
            ? first
            : status()
                .thenCompose(file ->
                    (file.mode() & OWNER_WRITE) != 0
                        ? first
                        : withOwnerWrite(file.mode(), opening)));
  }

  private <T> CompletableFuture<T> withOwnerWrite(
      int mode, Supplier<CompletableFuture<T>> opening) {
    return setMode(mode | OWNER_WRITE)
        .thenCompose(writable -> Futures.andFinally(opening.get(), () -> setMode(mode)));
  }

  private CompletableFuture<FileStatus> setMode(int mode) {
    var attributes =
        new MasterApi.Attributes(Optional.empty(), Optional.of(mode), Optional.empty());
    return context
        .router()
        .change(
            "set attributes of " + address,
            (master, id) -> master.setAttributes(id, address, attributes));
  }
}
