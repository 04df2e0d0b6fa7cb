package io.leasefs.client.read;

import com.google.common.collect.Lists;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Estimates how much of a sparse file is stored. A chunk that cannot be measured counts in full.
 */
public final class DataBytes {
  private static final int MAX_CHUNKS = 2048;
  private static final int PARALLEL = 32;

  private final AsyncReader.Source source;
  private final AtomicLong total = new AtomicLong();

  private DataBytes(AsyncReader.Source source) {
    this.source = source;
  }

  public static CompletableFuture<Long> measure(FileStatus file, AsyncReader.Source source) {
    return source
        .router()
        .ask("layout of " + file.path(), master -> master.layout(file.id(), 0, MAX_CHUNKS))
        .thenCompose(layout -> new DataBytes(source).measure(layout, file.lengthBytes()));
  }

  private CompletableFuture<Long> measure(FileLayout layout, long knownLength) {
    long length =
        layout.status().lengthIncomplete()
            ? Math.max(knownLength, layout.status().lengthBytes())
            : layout.status().lengthBytes();
    total.set(length - layout.status().details().holeBytes().orElse(0));
    return Futures.forEach(
            Lists.partition(layout.storedChunks(), PARALLEL),
            batch -> Futures.forAll(batch, chunk -> correct(chunk, length)))
        .handle((done, failure) -> total.get());
  }

  private CompletableFuture<Void> correct(ChunkLayout chunk, long fileLength) {
    long counted = chunk.seal().map(ChunkSeal::lengthBytes).orElse(fileLength - chunk.fileOffset());
    return source
        .reads()
        .findData(
            chunk, chunk.spec().capacityBytes(), ChunkApi.ReadMode.DEFAULT, new ReadCancellation())
        .thenAccept(end ->
            end.data().ifPresent(run -> total.addAndGet(Math.min(0, run.dataBytes() - counted))));
  }
}
