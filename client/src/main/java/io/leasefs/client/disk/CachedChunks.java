package io.leasefs.client.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.proto.v1.DiskCacheProto;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The sealed chunks that one identity has read from one cluster, as a {@link DiskCache} has them. A
 * handle and a seal name bytes that never change, so nothing is ever invalidated: a hit is as new
 * as the reader's layout. Thread-safe; never blocks.
 */
public final class CachedChunks {
  /** It is part of each key, so that a release never takes another format's blocks for its own. */
  private static final int FORMAT = 1;

  private final DiskCache cache;
  private final byte[] scope;
  private final AtomicLong hitBytes = new AtomicLong();
  private final AtomicLong missBytes = new AtomicLong();

  /** Guarded by this. */
  private DiskCacheProto reported = DiskCacheProto.getDefaultInstance();

  /**
   * @param generation the cluster's, which each restore from a backup raises
   * @param identity the name in the client's certificate; empty without TLS
   */
  public CachedChunks(DiskCache cache, String clusterId, int generation, String identity) {
    this.cache = cache;
    this.scope = (FORMAT + " " + clusterId + " " + generation + " " + identity).getBytes(UTF_8);
  }

  /** A placeholder has no checksum, and nor has the seal for a user who may not read the file. */
  public static boolean accepts(ChunkLayout chunk) {
    return !chunk.isHole() && chunk.seal().filter(seal -> seal.checksum() != 0).isPresent();
  }

  /** Whether all of an accepted chunk is here. */
  public boolean holds(ChunkLayout chunk) {
    return !cache.find(key(chunk, 0), chunk.seal().orElseThrow().lengthBytes()).isEmpty();
  }

  /**
   * Completes with this many bytes of an accepted chunk, or with all up to its end. After a miss,
   * the list is empty.
   */
  public CompletableFuture<List<ByteBuffer>> read(ChunkLayout chunk, long offset, int bytes) {
    long end = Math.min(offset + bytes, chunk.seal().orElseThrow().lengthBytes());
    return cache
        .read(key(chunk, offset), end)
        .thenApply(parts -> {
          hitBytes.addAndGet(parts.isEmpty() ? 0 : end - offset);
          return parts;
        });
  }

  /** Takes a copy of verified bytes that a replica has served under an accepted chunk's seal. */
  public void store(ChunkLayout chunk, long offset, ByteBuffer bytes) {
    missBytes.addAndGet(bytes.remaining());
    cache.store(key(chunk, offset), bytes);
  }

  private Key key(ChunkLayout chunk, long offset) {
    ChunkSeal seal = chunk.seal().orElseThrow();
    ByteBuffer name = ByteBuffer.allocate(3 * Long.BYTES + Integer.BYTES + scope.length);
    name.putLong(chunk.handle().value()).put(scope);
    name.putLong(seal.serial()).putLong(seal.lengthBytes()).putInt(seal.checksum());
    ByteBuffer hash = ByteBuffer.wrap(Hashing.sha256().hashBytes(name.array()).asBytes());
    return new Key(hash.getLong(), hash.getLong(), offset);
  }

  /** Returns the figures for the client's next report. */
  public synchronized DiskCacheProto takeReport() {
    long hits = hitBytes.get();
    long misses = missBytes.get();
    reported =
        DiskCacheProto.newBuilder()
            .setId(cache.id)
            .setCapacityBytes(cache.capacityBytes)
            .setUsedBytes(cache.table.usedBytes())
            .setHitBytes(hits)
            .setMissBytes(misses)
            .setNewHitBytes(hits - reported.getHitBytes())
            .setNewMissBytes(misses - reported.getMissBytes())
            .build();
    return reported;
  }
}
