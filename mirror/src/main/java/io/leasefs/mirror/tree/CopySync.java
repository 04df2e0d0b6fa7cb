package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Has the replicas of a copy fsync ranges of it, even while later ranges are being written. */
final class CopySync {
  private record Overwrite(DataRange range, ChunkHandle chunk, long version, HashCode hash) {
    boolean isInVersionOf(ChunkLayout layout) {
      return layout.handle().equals(chunk) && layout.configuration().version() == version;
    }
  }

  private interface Task {
    CompletableFuture<Void> run(List<ChunkLayout> chunks);
  }

  private final Transfer transfer;
  private final ClusterCalls target;
  private final FileStatus copy;

  /** Those that are not synced yet. */
  private final List<Overwrite> overwrites = new ArrayList<>();

  /** The chunks before this one lie before all ranges that are still to come. */
  private int firstIndex;

  CopySync(Transfer transfer, FileStatus copy) {
    this.transfer = transfer;
    this.target = transfer.target();
    this.copy = copy;
  }

  /** Notes an acknowledged write at an offset. */
  void overwritten(AppendResult place, ByteBuffer bytes) {
    if (copy.durability() != Durability.SYNCED) {
      var range = new DataRange(place.fileOffset(), place.fileOffset() + bytes.remaining());
      overwrites.add(new Overwrite(range, place.chunk(), place.version(), hash(bytes)));
    }
  }

  /**
   * Whether the chunkservers have all chunks of a file. The master also has the checksums of chunks
   * that are not synced, or are lost.
   */
  static CompletableFuture<Boolean> isOnDisk(Transfer transfer, ChunkMap copy) {
    var sync = new CopySync(transfer, copy.status());
    return tolerate(
            sync.forChunks(0, copy.all(), sync::force).thenApply(_ -> true),
            ErrorCode.OUTCOME_UNKNOWN,
            ErrorCode.CORRUPT)
        .thenApply(Optional::isPresent);
  }

  /** One call at a time, each with ranges that follow those of the previous one. */
  CompletableFuture<Void> sync(RangeSet<Long> ranges) {
    if (ranges.isEmpty() || copy.durability() == Durability.SYNCED) {
      return done();
    }
    int from = firstIndex;
    return forChunks(from, ranges, this::force).thenCompose(_ -> checkOverwrites(from, ranges));
  }

  private CompletableFuture<Void> force(List<ChunkLayout> chunks) {
    firstIndex = chunks.getLast().index();
    return target.call(files -> files.sync(copy, chunks));
  }

  /**
   * A power cut before the sync can undo an overwrite, and the old bytes may have the same CRC32C.
   * The chunk then has a new version, so only such chunks are read back.
   */
  private CompletableFuture<Void> checkOverwrites(int from, RangeSet<Long> synced) {
    Predicate<Overwrite> due = write -> synced.contains(write.range().start());
    List<Overwrite> inDoubt = new ArrayList<>(overwrites.stream().filter(due).toList());
    if (!overwrites.removeIf(due)) {
      return done();
    }
    return forChunks(
            from,
            synced,
            chunks -> {
              inDoubt.removeIf(write -> chunks.stream().anyMatch(write::isInVersionOf));
              return done();
            })
        .thenCompose(_ -> inDoubt.isEmpty() ? done() : readBack(inDoubt));
  }

  private CompletableFuture<Void> readBack(List<Overwrite> writes) {
    return target
        .call(files -> files.layout(copy.path(), 0).thenApply(files::reader))
        .thenCompose(reader -> transfer.forEach(writes, 1, write -> compare(reader, write)));
  }

  private CompletableFuture<Void> compare(AsyncReader reader, Overwrite write) {
    return target
        .read(reader, write.range())
        .thenAccept(bytes -> {
          if (!hash(bytes).equals(write.hash())) {
            throw LeaseFsException.at(
                copy.path().text(), ErrorCode.BUSY, "lost a write before it was synced");
          }
        });
  }

  /** Runs a task for the stored chunks in the ranges, a few at a time. */
  private CompletableFuture<Void> forChunks(int from, RangeSet<Long> ranges, Task task) {
    return target
        .call(files -> files.layout(copy.path(), from))
        .thenCompose(page -> forChunks(page, ranges, task));
  }

  private CompletableFuture<Void> forChunks(FileLayout page, RangeSet<Long> ranges, Task task) {
    List<ChunkLayout> chunks =
        page.storedChunks().stream().filter(chunk -> ranges.intersects(extent(chunk))).toList();
    CompletableFuture<Void> ended =
        Futures.forEach(Lists.partition(chunks, FileSync.PAGE), task::run);
    return page.complete() || page.chunks().getLast().fileOffset() >= ranges.span().upperEndpoint()
        ? ended
        : ended.thenCompose(_ -> forChunks(page.nextIndex(), ranges, task));
  }

  private static HashCode hash(ByteBuffer bytes) {
    return Hashing.murmur3_128().hashBytes(bytes.duplicate());
  }

  /** An open last chunk has no known end. */
  private static Range<Long> extent(ChunkLayout chunk) {
    long start = chunk.fileOffset();
    return chunk
        .seal()
        .map(seal -> Range.closedOpen(start, start + seal.lengthBytes()))
        .orElse(Range.atLeast(start));
  }
}
