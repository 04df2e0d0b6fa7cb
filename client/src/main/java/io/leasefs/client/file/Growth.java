package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.overwrite.AsyncEditor;
import java.util.concurrent.CompletableFuture;

/** Makes a file longer, with a hole. */
public final class Growth {
  private Growth() {}

  /** Completes when the editor's file has had at least this length. */
  public static CompletableFuture<Void> extend(
      FileContext context, AsyncEditor editor, long wanted) {
    return new AsyncReader(editor.file(), editor.path(), context.reads().get(), context.readMode())
        .lengthUpTo(wanted)
        .thenCompose(length -> length >= wanted ? Futures.done() : editor.extend(length, wanted));
  }
}
