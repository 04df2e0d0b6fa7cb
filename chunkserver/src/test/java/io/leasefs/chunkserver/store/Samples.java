package io.leasefs.chunkserver.store;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;

/** Sealed chunks whose content follows from their handle. */
final class Samples {
  private Samples() {}

  static WholeChunk chunk(long handle, int length) {
    byte[] bytes = new byte[length];
    new Random(handle).nextBytes(bytes);
    ByteBuffer content = ByteBuffer.wrap(bytes);
    return WholeChunk.created(
        new ChunkSpec(new ChunkHandle(handle), new FileId(7), 1 << 20, Durability.REPLICATED),
        new ChunkSeal(1, length, Crc32c.of(content)),
        content);
  }

  static List<WholeChunk> chunks(long first, long last, int length) {
    return LongStream.rangeClosed(first, last).mapToObj(handle -> chunk(handle, length)).toList();
  }

  static WholeChunk asReplica(WholeChunk chunk, long replica) {
    return new WholeChunk(
        chunk.spec(), new ReplicaId(replica), chunk.promised(), chunk.snapshot(), chunk.content());
  }

  /** Stores the chunk as a data file and a journal. */
  static StoredChunk install(ChunkStore store, WholeChunk chunk, long promised) throws IOException {
    ChunkInstall install = store.install(chunk.spec(), chunk.replica());
    install.write(0, Checksums.of(chunk.content(), BlockTable.BLOCK), chunk.content());
    return install.finish(promised, chunk.snapshot(), false);
  }

  static ByteBuffer read(ReplicaContent content) throws IOException {
    return content.read(0, 1 << 20, Long.MAX_VALUE, ByteBuffer::allocate).payload();
  }

  static void assertHolds(ChunkStore store, List<WholeChunk> chunks) throws IOException {
    for (WholeChunk chunk : chunks) {
      ReplicaContent content =
          requireNonNull(store.healthyContent(chunk.spec().handle()), chunk.spec().toString());
      assertThat(content.replica()).isEqualTo(chunk.replica());
      assertThat(read(content)).isEqualTo(chunk.content());
    }
  }
}
