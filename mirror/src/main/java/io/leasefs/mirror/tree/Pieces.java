package io.leasefs.mirror.tree;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.common.model.DataRange;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;

/** Cuts ranges of a file into pieces for reading, in order, and leaves out holes where it may. */
final class Pieces implements Cursor<DataRange> {
  /** Each search for data costs a round trip, so holes this close behind data are read as zeros. */
  private static final int MIN_RUN_BYTES = 64 << 10;

  private final LongFunction<CompletableFuture<Optional<DataRange>>> findData;
  private final LongUnaryOperator lastEnd;
  private final RangeSet<Long> left;
  private final RangeSet<Long> zeroed;
  private final int pieceBytes;
  private long dataEnd;

  /**
   * Creates a cursor over ranges that are closed below and open above.
   *
   * @param lastEnd where a piece that begins at an offset must end at the latest
   * @param zeroed where the file's holes need not be read
   */
  Pieces(
      LongFunction<CompletableFuture<Optional<DataRange>>> findData,
      LongUnaryOperator lastEnd,
      RangeSet<Long> ranges,
      RangeSet<Long> zeroed,
      int pieceBytes) {
    this.findData = findData;
    this.lastEnd = lastEnd;
    this.left = TreeRangeSet.create(ranges);
    this.zeroed = zeroed;
    this.pieceBytes = pieceBytes;
  }

  @Override
  public CompletableFuture<Optional<DataRange>> next() {
    if (left.isEmpty()) {
      return completedFuture(Optional.empty());
    }
    Range<Long> range = left.asRanges().iterator().next();
    long start = range.lowerEndpoint();
    Range<Long> zeros = zeroed.rangeContaining(start);
    if (zeros != null && start >= dataEnd) {
      return skipHole(start, zeros.upperEndpoint()).thenCompose(_ -> next());
    }
    long end = Math.min(range.upperEndpoint(), start + pieceBytes);
    end = Math.min(end, lastEnd.applyAsLong(start));
    if (zeros != null) {
      end = Math.min(end, dataEnd);
    }
    left.remove(Range.lessThan(end));
    return completedFuture(Optional.of(new DataRange(start, end)));
  }

  private CompletableFuture<Void> skipHole(long start, long limit) {
    return findData
        .apply(start)
        .thenAccept(found -> {
          Optional<DataRange> data = found.filter(run -> run.start() < limit);
          left.remove(Range.lessThan(data.map(DataRange::start).orElse(limit)));
          data.ifPresent(run -> dataEnd = Math.max(run.end(), run.start() + MIN_RUN_BYTES));
        });
  }
}
