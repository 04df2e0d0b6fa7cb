package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.TreeRangeMap;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Reads chunks that cannot be cloned from the target's own copies, instead of from the source. */
final class DonorReader {
  private record Origin(AsyncReader reader, long shift) {}

  private static final int LOOKUPS_IN_FLIGHT = 8;

  private final ClusterCalls target;
  private final RangeMap<Long, Origin> origins = TreeRangeMap.create();

  /** Creates a reader that has no chunks. */
  DonorReader(ClusterCalls target) {
    this.target = target;
  }

  /** Leaves out the donors whose copies are missing, and the chunks that have no replica. */
  static CompletableFuture<DonorReader> open(
      Transfer transfer,
      RangeMap<Long, ClonePlan.Place> places,
      Function<FileStatus, CompletableFuture<FilePath>> copies) {
    Map<FileStatus, Map<Range<Long>, Long>> shifts = new LinkedHashMap<>();
    places
        .asMapOfRanges()
        .forEach((range, place) ->
            shifts
                .computeIfAbsent(place.donor(), _ -> new LinkedHashMap<>())
                .put(range, place.shift()));
    var donors = new DonorReader(transfer.target());
    return transfer
        .forEach(
            shifts.entrySet(),
            LOOKUPS_IN_FLIGHT,
            donor -> donors.add(copies.apply(donor.getKey()), donor.getValue()))
        .thenApply(_ -> donors);
  }

  /** The next offset at which the bytes come from somewhere else than those at this one. */
  long endOfPiece(long start) {
    return origins.subRangeMap(Range.atLeast(start)).asMapOfRanges().keySet().stream()
        .findFirst()
        .map(next -> next.contains(start) ? next.upperEndpoint() : next.lowerEndpoint())
        .orElse(Long.MAX_VALUE);
  }

  /** Completes with nothing if the piece must be read at the source. */
  CompletableFuture<Optional<ByteBuffer>> read(DataRange piece) {
    Origin origin = origins.get(piece.start());
    if (origin == null) {
      return completedFuture(Optional.empty());
    }
    var range = new DataRange(piece.start() + origin.shift(), piece.end() + origin.shift());
    return target
        .read(origin.reader(), range)
        .thenApply(Optional::of)
        .exceptionally(_ -> {
          // Each further piece might wait for the same retries, and the source has them all.
          origins.clear();
          return Optional.empty();
        });
  }

  private CompletableFuture<?> add(
      CompletableFuture<FilePath> path, Map<Range<Long>, Long> shifts) {
    return tolerate(
            path.thenCompose(target::chunks),
            ErrorCode.NOT_FOUND,
            ErrorCode.NOT_A_DIRECTORY,
            ErrorCode.IS_A_DIRECTORY)
        .thenAccept(found -> found.ifPresent(copy -> add(copy, shifts)));
  }

  private void add(ChunkMap copy, Map<Range<Long>, Long> shifts) {
    AsyncReader reader = target.reader(copy);
    shifts.forEach((range, shift) -> {
      var there = Range.closedOpen(range.lowerEndpoint() + shift, range.upperEndpoint() + shift);
      if (!copy.unreachable().intersects(there)) {
        origins.put(range, new Origin(reader, shift));
      }
    });
  }
}
