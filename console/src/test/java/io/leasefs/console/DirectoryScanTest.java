package io.leasefs.console;

import static io.leasefs.console.DirectoryScan.MAX_SCANNED;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DirectoryScanTest {
  @Test
  void aFilterIgnoresCaseAndPagesWithoutGaps() {
    DirectoryScan scan = scan(10_000, "99.LOG");
    DirectoryScan.Result first = scan.byName("");
    assertThat(first.entries()).hasSize(50);
    DirectoryScan.Result second = scan.byName(first.next().orElseThrow());
    assertThat(lengths(second)).hasSize(50).startsWith(5099L).endsWith(9999L);
    assertThat(second.next()).isEmpty();
  }

  @Test
  void aLongSearchStopsAndContinues() {
    DirectoryScan scan = scan(MAX_SCANNED + 1, "100000.");
    DirectoryScan.Result first = scan.byName("");
    assertThat(first.entries()).isEmpty();
    assertThat(first.partial()).isTrue();
    assertThat(lengths(scan.byName(first.next().orElseThrow()))).containsExactly(100_000L);
  }

  @Test
  void sortingLooksAtTheWholeDirectoryAndSaysWhereItEnds() {
    DirectoryScan scan = scan(5_000, "");
    DirectoryScan.Result second = scan.byKey(FileStatus::lengthBytes, 50);
    assertThat(lengths(second)).hasSize(50).startsWith(4949L).endsWith(4900L);
    assertThat(second.next()).contains("100");
    assertThat(second.partial()).isFalse();
    DirectoryScan.Result last = scan.byKey(FileStatus::lengthBytes, 950);
    assertThat(last.next()).isEmpty();
    assertThat(last.partial()).isTrue();
  }

  private static List<Long> lengths(DirectoryScan.Result result) {
    return result.entries().stream().map(FileStatus::lengthBytes).toList();
  }

  /** File number n has n bytes. */
  private static DirectoryScan scan(int files, String filter) {
    return new DirectoryScan(
        (after, limit) ->
            IntStream.range(after.isEmpty() ? 0 : Integer.parseInt(after, 1, 7, 10) + 1, files)
                .limit(limit)
                .mapToObj(DirectoryScanTest::file)
                .toList(),
        filter);
  }

  private static FileStatus file(int n) {
    FilePath path = new FilePath("/" + (1_000_000 + n) + ".log");
    return new FileStatus(
        path,
        new FileId(n + 1),
        false,
        n,
        3,
        1 << 20,
        Durability.REPLICATED,
        0644,
        0,
        0,
        0,
        1,
        "",
        "",
        /* lengthIncomplete= */ false,
        FileDetails.UNKNOWN);
  }
}
