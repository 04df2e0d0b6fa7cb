package io.leasefs.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.DataMountProto;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.LinkTargetProto;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostRulesTest {
  private static final long GIB = 1L << 30;
  private static final long DAY = 86_400_000;
  private static final LinkTargetProto CS1 =
      Links.chunkserver(new ServerId("cs1"), new ServerAddress("host1", 9810));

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
        HostRules.mount(
            "cs1",
            disk("/d", "1").toBuilder()
                .setType(type)
                .addOptions(option)
                .setFreeBytes(freeMib << 20)
                .build()),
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
    assertLevel(HostRules.limits("cs1", limits(open, maxOpen, live, heapGib).build()), level);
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
    Map<LinkTargetProto, DescribeHostResponse> masters =
        Map.of(
            Links.master("master1", Links.address(CS1)),
            withClients(Map.of("late", 99 * DAY, "renewed", 101 * DAY)),
            Links.master("master2", Links.address(CS1)),
            withClients(Map.of("soon", 129 * DAY, "renewed", 130 * DAY)));
    assertThat(HostRules.judge(masters, 100 * DAY))
        .allMatch(finding -> finding.level() == Level.WARNING)
        .extracting(Finding::server)
        .containsExactly("client late", "client soon");
  }

  @Test
  void onlyDisksOfChunkserversCountAsShared() {
    LinkTargetProto master = Links.master("master1", Links.address(CS1));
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
    assertLevel(
        HostRules.mount(
            "cs1", DataMountProto.newBuilder().setPath("/d").setFailure("no answer").build()),
        Level.ERROR);
  }

  private static DescribeHostResponse withClients(Map<String, Long> expiries) {
    return host(999, "").toBuilder().putAllClientExpiryMillis(expiries).build();
  }

  private static DescribeHostResponse.Builder limits(
      long open, long maxOpen, int live, long heapGib) {
    return DescribeHostResponse.newBuilder()
        .setOpenFiles(open)
        .setMaxOpenFiles(maxOpen)
        .setLiveHeapPercent(live)
        .setMaxHeapBytes(heapGib * GIB)
        .setMemoryBytes(4 * GIB);
  }

  private static DataMountProto disk(String path, String id) {
    return DataMountProto.newBuilder()
        .setPath(path)
        .setId(id)
        .setType("xfs")
        .setFreeBytes(GIB)
        .setTotalBytes(GIB)
        .build();
  }

  private static DescribeHostResponse host(
      long expiryDay, String problem, DataMountProto... mounts) {
    return limits(1, 4096, 1, 1)
        .setCertificateExpiryMillis(expiryDay * DAY)
        .setReloadProblem(problem)
        .addAllMounts(List.of(mounts))
        .build();
  }

  private static void assertLevel(List<Finding> findings, @Nullable Level level) {
    assertThat(findings).extracting(Finding::level).isEqualTo(Stream.ofNullable(level).toList());
  }
}
