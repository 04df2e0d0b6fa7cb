package io.leasefs.tools.torture.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.cli.output.Quantities;
import io.leasefs.testkit.Hosts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.torture.MixReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The long one: an hour of {@code leasefs torture}, or what {@code -Dleasefs.torture=DURATION}
 * says. In the profile {@code torture} only.
 */
class TortureTest {
  @TempDir Path directory;

  @Test
  @Tag("torture")
  void nothingIsLostInAnHourOfFaults() throws Exception {
    long durationNanos = Quantities.parseDuration(System.getProperty("leasefs.torture", "1h"));
    Torture torture =
        new Torture(
            durationNanos,
            3_000_000_000L,
            Long.getLong("leasefs.torture.seed", 1),
            Integer.getInteger("leasefs.torture.masters", 1),
            Boolean.parseBoolean(System.getProperty("leasefs.torture.mounts", "true")),
            false,
            List.of(),
            (seconds, line) ->
                System.out.println(String.format(Locale.ROOT, "[%7.1fs] %s", seconds, line)));
    TortureVerdict verdict = torture.run(false, false, true, Hosts.LOOPBACK, Optional.empty());
    System.out.println(verdict);
    assertThat(verdict.failures()).isEmpty();
    assertThat(verdict.passed()).isTrue();
  }

  @Test
  @Tag("slow")
  void aRunThatDoesNotPassKeepsItsLogsAndSaysWhere() throws Exception {
    List<String> lines = new ArrayList<>();
    Torture torture =
        new Torture(1, 3_000_000_000L, 1, 1, false, false, List.of(), (_, line) -> lines.add(line));
    MiniConfig temporary =
        new MiniConfig(
            directory,
            true,
            1,
            List.of(),
            List.of(),
            Map.of(),
            List.of("-XX:TieredStopAtLevel=1"),
            1,
            /* secure= */ false);
    try (MiniCluster cluster = MiniCluster.startMasterOnly(temporary)) {
      var _ = torture.keepUnlessPassed(cluster, () -> verdict(List.of()));
      assertThat(lines).isEmpty();

      var _ = torture.keepUnlessPassed(cluster, () -> verdict(List.of("a record was lost")));
      Torture.Trial broken =
          () -> {
            throw new IOException("no room");
          };
      assertThatThrownBy(() -> torture.keepUnlessPassed(cluster, broken)).hasMessage("no room");
    }
    assertThat(directory.resolve("log/master.log")).exists();
    assertThat(lines).hasSize(2).allMatch(line -> line.endsWith("kept in " + directory));
  }

  private static TortureVerdict verdict(List<String> failures) {
    HistoryCheck history = new HistoryCheck(1, 0, 0, 1, 0, List.of());
    return new TortureVerdict(
        1,
        0,
        0,
        0,
        0,
        1,
        1,
        0,
        0,
        0,
        0,
        history,
        100,
        Map.of("kill", 1),
        MixReport.NONE,
        List.of(),
        false,
        failures);
  }

  @Test
  void anHourFitsIntoMemoryAndIsNotVoid() {
    long hour = 3_600_000_000_000L;
    assertThat(Torture.restNanos(120_000_000_000L)).isZero();
    // Nine clients, each with one record at a time.
    long atMost = 9 * hour / Torture.restNanos(hour);
    assertThat(atMost).isBetween(3_600 * TortureVerdict.LEAST_PER_SECOND * 2, 1_200_100L);
  }
}
