package io.leasefs.mirror.tree;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import io.leasefs.common.model.DataRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The file has 4 MiB, of which only the second has data. */
class PiecesTest {
  private static final int MIB = 1 << 20;
  private static final DataRange DATA = new DataRange(MIB, 2 * MIB);
  private static final RangeSet<Long> FILE = ImmutableRangeSet.of(Range.closedOpen(0L, 4L * MIB));
  private static final RangeSet<Long> NOTHING = ImmutableRangeSet.of();

  @Test
  void holesAreReadWhereTheCopyMayHaveOtherBytes() {
    assertThat(all(new Pieces(PiecesTest::findData, _ -> Long.MAX_VALUE, FILE, NOTHING, 3 * MIB)))
        .containsExactly(new DataRange(0, 3 * MIB), new DataRange(3 * MIB, 4 * MIB));
  }

  @Test
  void holesAreLeftOutWhereTheCopyHasZeros() {
    assertThat(all(new Pieces(PiecesTest::findData, _ -> Long.MAX_VALUE, FILE, FILE, 3 * MIB)))
        .containsExactly(DATA);
  }

  @Test
  void pieceEndsAtItsLimit() {
    assertThat(all(new Pieces(PiecesTest::findData, at -> at + 2 * MIB, FILE, NOTHING, 3 * MIB)))
        .containsExactly(new DataRange(0, 2 * MIB), new DataRange(2 * MIB, 4 * MIB));
  }

  private static CompletableFuture<Optional<DataRange>> findData(long offset) {
    return completedFuture(Optional.of(DATA).filter(data -> offset < data.end()));
  }

  private static List<DataRange> all(Pieces pieces) {
    List<DataRange> all = new ArrayList<>();
    for (var one = pieces.next().resultNow(); one.isPresent(); one = pieces.next().resultNow()) {
      all.add(one.get());
    }
    return all;
  }
}
