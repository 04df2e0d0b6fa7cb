package io.leasefs.tools.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.primitives.ImmutableLongArray;
import io.leasefs.common.error.LeaseFsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchTest {
  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  @Test
  void workloadsCountTheirOperationsAndLeaveNothingBehind() throws Exception {
    List<BenchResult> results = new ArrayList<>();
    try (Bench bench = new Bench(new DirectoryTarget(directory), Meter.LOCAL, 4, 2, 16)) {
      for (String workload : List.of("w1", "r1", "r2", "r3", "a4", "a1s", "s1", "m1")) {
        results.addAll(bench.run(workload));
      }
    }
    assertThat(results)
        .extracting(BenchResult::what, BenchResult::operations, BenchResult::bytes)
        .containsExactly(
            tuple("write", 4L, 4 * MIB),
            tuple("read", 4L, 4 * MIB),
            tuple("read", 4L, 4 * MIB),
            tuple("pread64k", 2L, 131_072L),
            tuple("append1k+flush", 8L, 8192L),
            tuple("append1k+sync", 2L, 2048L),
            tuple("write4k", 16L, 65_536L),
            tuple("read4k", 16L, 65_536L),
            tuple("create", 16L, 0L),
            tuple("stat", 80L, 0L),
            tuple("list100", 8L, 0L),
            tuple("rename", 16L, 0L),
            tuple("delete", 16L, 0L));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void readOfWrongDataFails() throws Exception {
    DirectoryTarget target = new DirectoryTarget(directory);
    try (Bench bench = new Bench(target, Meter.LOCAL, 1, 1, 1)) {
      var _ = bench.run("w1");
      Files.write(target.resolve(bench.sequential(1, 0)), new byte[(int) MIB]);
      assertThatThrownBy(() -> bench.run("r1"))
          .isInstanceOf(LeaseFsException.class)
          .hasMessageContaining("has wrong data");
    }
  }

  @Test
  void turnsAlternateAndLeaveTheWarmUpOutOfTheMedian() throws Exception {
    Iterator<Integer> nanos = List.of(900, 800, 30, 5, 10, 7, 20, 6).iterator();
    Turns.Round round =
        () ->
            List.of(
                new BenchResult("x", 1, 0, nanos.next(), -1, 0, -1, 1, ImmutableLongArray.of()));

    Turns turns = Turns.measure(1, 3, round, round).getFirst();

    assertThat(turns.first()).extracting(BenchResult::nanos).containsExactly(30L, 20L, 10L);
    assertThat(turns.firstMedian().nanos()).isEqualTo(20);
    assertThat(turns.secondMedian().nanos()).isEqualTo(6);
  }
}
