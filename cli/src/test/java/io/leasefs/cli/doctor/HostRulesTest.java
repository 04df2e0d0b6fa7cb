package io.leasefs.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.common.api.DiagnosticsApi.HostReport;
import io.leasefs.common.api.DiagnosticsApi.Limits;
import io.leasefs.common.api.DiagnosticsApi.Mount;
import io.leasefs.common.api.DiagnosticsApi.Target;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostRulesTest {
  private static final long GIB = 1L << 30;
  private static final long DAY = 86_400_000;
  private static final Target CS1 = new Target("cs1", false, new ServerAddress("host1", 9810));

  @ParameterizedTest
  @CsvSource({
    "xfs, rw, 500,",
    "ext4, errors=remount-ro, 500,",
    "ext4, ro, 500, ERROR",
    "ext4, nobarrier, 500, WARNING",
    "nfs4, rw, 500, WARNING",
    "overlay, rw, 500, WARNING",
    "'', rw, 500, NOT_CHECKED",
    "xfs, rw, 100, WARNING",
    "xfs, rw, 63, ERROR"
  })
  void fileSystemIsJudgedByTypeOptionsAndSpace(
      String type, String option, long freeMib, @Nullable Level level) {
    assertLevel(
        HostRules.mount("cs1", new Mount("/d", "1", type, List.of(option), freeMib << 20, GIB, "")),
        level);
  }

  @ParameterizedTest
  @CsvSource({
    "100, 4096, 69, 3,",
    "100, 1024, 10, 1, WARNING",
    "4000, 4096, 10, 1, ERROR",
    "100, 4096, 70, 1, WARNING",
    "100, 4096, 10, 4, WARNING"
  })
  void limitsMustLeaveRoom(long open, long maxOpen, int live, long heapGib, @Nullable Level level) {
    assertLevel(
        HostRules.limits("cs1", new Limits(open, maxOpen, live, heapGib * GIB, 4 * GIB)), level);
  }

  @ParameterizedTest
  @CsvSource({
    "130, '',",
    "129, '', WARNING",
    "99, '', ERROR",
    "0, '', WARNING",
    "200, wrong key, ERROR"
  })
  void certificateMustExistAndLast(long expiryDay, String problem, @Nullable Level level) {
    assertLevel(HostRules.judge(Map.of(CS1, host(expiryDay, problem)), 100 * DAY), level);
  }

  @Test
  void aClientIsJudgedByTheLatestCertificateThatAnyMasterHasSeen() {
    Map<Target, HostReport> masters =
        Map.of(
            new Target("master1", true, CS1.address()),
            withClients(Map.of("late", 99 * DAY, "renewed", 101 * DAY)),
            new Target("master2", true, CS1.address()),
            withClients(Map.of("soon", 129 * DAY, "renewed", 130 * DAY)));
    assertThat(HostRules.judge(masters, 100 * DAY))
        .allMatch(finding -> finding.level() == Level.WARNING)
        .extracting(Finding::server)
        .containsExactly("client late", "client soon");
  }

  @Test
  void onlyDisksOfChunkserversCountAsShared() {
    Target master = new Target("master1", true, CS1.address());
    assertThat(
            HostRules.judge(
                Map.of(
                    CS1,
                    host(99, "", disk("/a", "1"), disk("/b", "2"), disk("/c", "1")),
                    master,
                    host(99, "", disk("/m", "2"))),
                0))
        .extracting(Finding::message)
        .containsExactly("/a shares a file system with cs1:/c");
  }

  @Test
  void diskThatCannotBeExaminedIsOneError() {
    assertLevel(HostRules.mount("cs1", Mount.failed("/d", "no answer")), Level.ERROR);
  }

  private static HostReport withClients(Map<String, Long> expiries) {
    return new HostReport(
        Optional.empty(), 999 * DAY, "", new Limits(1, 4096, 1, GIB, 4 * GIB), List.of(), expiries);
  }

  private static Mount disk(String path, String id) {
    return new Mount(path, id, "xfs", List.of(), GIB, GIB, "");
  }

  private static HostReport host(long expiryDay, String problem, Mount... mounts) {
    return new HostReport(
        Optional.empty(),
        expiryDay * DAY,
        problem,
        new Limits(1, 4096, 1, GIB, 4 * GIB),
        List.of(mounts),
        Map.of());
  }

  private static void assertLevel(List<Finding> findings, @Nullable Level level) {
    assertThat(findings).extracting(Finding::level).isEqualTo(Stream.ofNullable(level).toList());
  }
}
