package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Makes a file longer: with a hole, or with appended zeros while a master is too old for that. */
public final class Growth {
  /** One call must not be able to fill the cluster with zeros. */
  private static final long MAX_STORED_BYTES = 16L << 30;

  private Growth() {}

  /** Completes when the editor's file has had at least this length. */
  public static CompletableFuture<Void> extend(
      FileContext context, AsyncEditor editor, FilePath address, long token, long wanted) {
    return reader(context, editor)
        .lengthUpTo(wanted)
        .thenCompose(length -> extendFrom(context, editor, address, token, length, wanted));
  }

  /** Like {@link #extend}, for a caller that has just measured the file. */
  static CompletableFuture<Void> extendFrom(
      FileContext context,
      AsyncEditor editor,
      FilePath address,
      long token,
      long length,
      long wanted) {
    return Futures.ifUnsupported(
        length >= wanted ? Futures.done() : editor.extend(length, wanted),
        () ->
            context
                .openings()
                .openForWrite(address, token)
                .thenCompose(
                    appender -> appendZeros(context, reader(context, editor), appender, wanted)));
  }

  private static AsyncReader reader(FileContext context, AsyncEditor editor) {
    return new AsyncReader(editor.file(), editor.path(), context.reads().get(), context.readMode());
  }

  private static CompletableFuture<Void> appendZeros(
      FileContext context, AsyncReader reader, AsyncAppender appender, long wanted) {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    appendNext(reader, appender, wanted, reached);
    // The editor's sync covers only what it has written.
    return Futures.andFinally(
        reached.thenCompose(done -> context.fileSync(appender).sync(Optional.empty())),
        () -> appender.close(Optional.empty(), false));
  }

  private static void appendNext(
      AsyncReader reader, AsyncAppender appender, long wanted, CompletableFuture<Void> reached) {
    Futures.onDone(
        reader.length(),
        length -> {
          long missing = wanted - length;
          if (missing <= 0) {
            reached.complete(null);
          } else if (missing > MAX_STORED_BYTES) {
            reached.completeExceptionally(
                new LeaseFsException(
                    ErrorCode.RECORD_TOO_LARGE,
                    reader.path() + ": a gap of " + missing + " bytes; at most " + MAX_STORED_BYTES,
                    "upgrade the masters, so that gaps become holes"));
          } else {
            Futures.onDone(
                appender.append(Zeros.of((int) Math.min(missing, Frame.MAX_PAYLOAD))),
                written -> appendNext(reader, appender, wanted, reached),
                reached::completeExceptionally);
          }
        },
        reached::completeExceptionally);
  }
}
