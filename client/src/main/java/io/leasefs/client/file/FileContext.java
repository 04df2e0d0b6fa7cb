package io.leasefs.client.file;

import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.client.write.small.WriterMarks;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The parts of a client that its open files use.
 *
 * @param reads measures lengths, so its layouts must not be stale in {@code readMode}
 * @param framesInFlight how many appends to one file may be unacknowledged
 * @param streamAfterBytes the run of sequential writes after which a file is streamed
 */
public record FileContext(
    OpenFiles openings,
    SmallFileClient smallFiles,
    Supplier<AsyncReader.Source> reads,
    ReadMode readMode,
    ClientEdges edges,
    MasterRouter router,
    StreamBuffers buffers,
    int framesInFlight,
    long streamAfterBytes,
    long timeoutNanos) {
  /** Opens a file for overwrites, in a session of its own. */
  public CompletableFuture<AsyncEditor> openEditor(FilePath path, long token) {
    return AsyncEditor.open(edges, router.forSpareClient(), path, token, timeoutNanos);
  }

  /** Returns what makes the appender's file durable. */
  public FileSync fileSync(AsyncAppender appender) {
    return new FileSync(
        edges,
        router,
        timeoutNanos,
        appender::status,
        () -> appender.append(ByteBuffer.allocate(0)));
  }

  /** Completes when the editor's file has had at least this length. What it gains is a hole. */
  public CompletableFuture<Void> extend(AsyncEditor editor, long wanted) {
    return reader(editor.file(), editor.path())
        .lengthUpTo(wanted)
        .thenCompose(length -> length >= wanted ? Futures.done() : editor.extend(length, wanted));
  }

  WriterMarks marks() {
    return smallFiles.marks();
  }

  /** The time of a change that is made now. */
  public long wallMillis() {
    return router.leaderClock().wallMillis();
  }

  long now() {
    return edges.clock().nanos();
  }

  /** Returns a reader whose lengths are current. */
  AsyncReader reader(FileId file, FilePath path) {
    return new AsyncReader(file, path, reads.get(), readMode);
  }
}
