package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends ranges of sealed replicas to direct readers. Whole blocks of a data file are sent without
 * verification, with their stored checksums. Those are first checked against the chunk's checksum,
 * so bytes that are corrupt, or that change during the transfer, fail the client's verification.
 * Thread-safe; blocks on the disk.
 */
public final class SealedFiles {
  /** Each table of block checksums takes 4 KiB for a chunk of 64 MiB. */
  private static final int MAX_CACHED_TABLES = 256;

  private record Key(ChunkHandle chunk, ChunkSeal seal) {}

  /** Least recently used first; guarded by itself. */
  private final LinkedHashMap<Key, int[]> tables =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  /**
   * Sends a range of a replica. The caller has checked that the replica has the seal that the
   * request names.
   *
   * @param stillSealed whether the replica still has that seal
   * @return false if nothing was sent
   */
  public boolean send(
      ChunkStore store,
      DirectReads.ChunkRange range,
      BooleanSupplier stillSealed,
      DirectReads.RangeReply reply)
      throws IOException {
    ReplicaContent content = store.healthyContent(range.chunk());
    if (content == null || content.committedSerial() < range.seal().serial()) {
      return false;
    }
    long chunkLength = range.seal().lengthBytes();
    if (chunkLength > ChunkStore.MAX_PACKED_BYTES
        && range.offset() % BLOCK == 0
        && (range.end() % BLOCK == 0 || range.end() == chunkLength)) {
      return sendBlocks(store, content, range, reply);
    }
    int length = (int) (range.end() - range.offset());
    if (length > ChunkStore.MAX_PACKED_BYTES) {
      return false;
    }
    ReadPart part;
    try {
      part = content.read(range.offset(), length, chunkLength, ByteBuffer::allocate);
    } catch (IOException | LeaseFsException e) {
      return false; // The client falls back to a gRPC read, which finds and reports the cause.
    }
    if (part.payload().remaining() != length || !stillSealed.getAsBoolean()) {
      return false;
    }
    reply.send(part.checksums(), part.payload());
    return true;
  }

  private boolean sendBlocks(
      ChunkStore store,
      ReplicaContent content,
      DirectReads.ChunkRange range,
      DirectReads.RangeReply reply)
      throws IOException {
    int[] table = checksums(content, range.seal());
    if (table == null
        || (content instanceof StoredChunk stored && stored.file().content().hasOverlays())) {
      return false;
    }
    int[] blocks =
        Arrays.copyOfRange(table, (int) (range.offset() / BLOCK), BlockTable.blocks(range.end()));
    try (DiskFile data = store.openData(range.chunk())) {
      reply.send(Checksums.owning(blocks), data);
    }
    return true;
  }

  /** Returns the block checksums, or null if they do not match the seal. */
  private int @Nullable [] checksums(ReplicaContent content, ChunkSeal seal) throws IOException {
    Key key = new Key(content.handle(), seal);
    synchronized (tables) {
      int[] cached = tables.get(key);
      if (cached != null) {
        return cached;
      }
    }
    int[] table =
        content instanceof StoredChunk stored
            ? stored.file().content().tableCopy().toArray()
            : ((SealedReplica) content).checkpoint().blockCrcs();
    if (table.length != BlockTable.blocks(seal.lengthBytes())
        || new BlockTable(seal.lengthBytes(), table).contentChecksum() != seal.checksum()) {
      return null;
    }
    synchronized (tables) {
      tables.put(key, table);
      if (tables.size() > MAX_CACHED_TABLES) {
        tables.pollFirstEntry();
      }
    }
    return table;
  }
}
