package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileHandle;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.space.SpaceReport;
import io.leasefs.client.space.SpaceSurvey;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SpaceUsage;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.FreedBytesProto;
import io.leasefs.proto.v1.SpaceShareProto;
import io.leasefs.proto.v1.StoredBytesProto;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Compares the report on space with what the chunkservers have in their directories. */
@Timeout(180)
class SpaceReportTest {
  private static final int MIB = 1 << 20;

  /** The master knows neither of a hole inside a chunk, nor how long an open chunk is. */
  private static final CreateOptions ONE_CHUNK = CreateOptions.DEFAULT.withChunkBytes(16 * MIB);

  @AutoClose private final InProcessCluster cluster = InProcessCluster.start(4);
  @AutoClose private final LeaseFs fs = cluster.client();
  @AutoClose private final DiagnosticsClient servers = new DiagnosticsClient(Optional.empty());

  SpaceReportTest() throws Exception {}

  @Test
  @Tag("slow")
  void everyKindOfDataCountsOnceAndTheSumIsWhatTheDisksHold() throws Exception {
    put("/plain/file", 4 * MIB);
    fs.createLink("/plain/link", "/plain/file");
    put("/linked/file", 3 * MIB);
    fs.mkdirs("/names");
    fs.createLink("/names/link", "/linked/file");
    put("/source/shared", 4 * MIB);
    fs.clone("/source", "/clone");
    put("/source/own", 2 * MIB);
    put("/snapped/kept", 2 * MIB);
    put("/snapped/sub/deleted", 4 * MIB);
    put("/snapped/trashed", 3 * MIB);
    fs.snapshots().create("/snapped", "first");
    fs.snapshots().create("/snapped", "second");
    fs.delete("/snapped/sub/deleted", false, true);
    fs.delete("/snapped/trashed");
    put("/gone/sub/file", 4 * MIB);
    fs.setOwner("/gone/sub/file", "alice", null);
    fs.delete("/gone", true, false);
    fs.hold(put("/held/file", 4 * MIB).id());
    fs.delete("/held/file", false, true);
    fs.mkdirs("/sparse");
    try (FileWriter writer = fs.create("/sparse/file", ONE_CHUNK)) {
      writer.write(random(8 * MIB));
    }
    try (FileHandle file = fs.handles().open(fs.stat("/sparse/file"))) {
      file.punchHole(MIB, 6 * MIB);
    }
    fs.extend("/sparse/file", 1L << 32);
    fs.mkdirs("/small");
    try (BulkWriter writer = fs.bulkWriter()) {
      for (int i = 0; i < 1_200; i++) {
        var _ = writer.put("/small/" + i, ByteBuffer.wrap(random(2_000)), CreateOptions.DEFAULT);
      }
    }
    put("/coded/a", 4 * MIB);
    put("/coded/b", 4 * MIB);
    cluster.shell().run("ec", "set", "rs-2-2", "/coded", "--after", "0s").mustBe(0);
    while (fs.usage("/coded").storedBytes() != 16 * MIB) {
      Thread.sleep(50);
    }
    fs.mkdirs("/growing");
    try (FileWriter log = fs.create("/growing/log", ONE_CHUNK)) {
      log.write(random(4 * MIB));
      log.sync();

      SpaceReport report = settledReport();
      Map<String, SpaceShareProto> rows = byName(report.directories());
      assertShare(rows.get("/plain"), stored(12, 0, 0, 0), freed(12, 0, 0, 12));
      assertShare(rows.get("/linked"), stored(9, 0, 0, 0), freed(0, 0, 0, 0));
      assertShare(rows.get("/source"), stored(18, 0, 0, 0), freed(6, 0, 0, 6));
      assertThat(rows)
          .containsEntry("/clone", SpaceUsage.NO_SHARE)
          .containsEntry("/names", SpaceUsage.NO_SHARE);
      assertShare(rows.get("/snapped"), stored(6, 21, 0, 0), freed(0, 12, 0, 27));
      assertShare(rows.get("/gone"), stored(0, 0, 12, 0), freed(0, 0, 12, 12));
      assertShare(rows.get("/held"), stored(0, 0, 0, 12), freed(0, 0, 0, 0));
      assertShare(rows.get("/sparse"), stored(6, 0, 0, 0), freed(6, 0, 0, 6));
      assertShare(rows.get("/coded"), stored(16, 0, 0, 0), freed(16, 0, 0, 16));
      assertShare(rows.get("/growing"), stored(12, 0, 0, 0), freed(12, 0, 0, 12));
      assertThat(rows.get("/small").getStored().getFiles()).isEqualTo(3 * 1_200 * 2_000);
      assertThat(byName(report.owners())).containsEntry("alice", rows.get("/gone"));
      assertThat(report.warnings()).isEmpty();
      assertThat(report("/gone").total()).isEqualTo(rows.get("/gone"));
      assertShare(report("/snapped/sub").total(), stored(0, 12, 0, 0), freed(0, 12, 0, 12));

      long before = bytesOnDisks();
      SpaceReport.Disks disks = report.disks().orElseThrow();
      assertThat(disks.accountedBytes()).isCloseTo(before, withinPercentage(2));
      assertThat(disks.measuredBytes()).isCloseTo(before, withinPercentage(2));

      fs.emptyTrash(0);
      while (report("/").total().getStored().getTrash() > 0 || before - bytesOnDisks() < 11 * MIB) {
        Thread.sleep(100);
      }
      assertThat(before - bytesOnDisks())
          .isCloseTo(report.total().getFreed().getTrash(), withinPercentage(10));
    }
  }

  @Test
  void theCommandsShowTheTrashAndNameAServerThatIsMissing() throws Exception {
    put("/d/kept", MIB);
    put("/d/deleted", 2 * MIB);
    fs.delete("/d/deleted");
    Shell shell = cluster.shell();
    CommandLineRun du = shell.run("du", "-s", "/d").mustBe(0);
    assertThat(du.outLines()).hasSize(2);
    assertThat(du.err()).contains("/d: the trash holds 2.0 MiB more");
    assertThat(shell.run("df", "--report", "-h").mustBe(0).out())
        .containsPattern("3.0 MiB +0 B +6.0 MiB +0 B +3.0 MiB +0 B +6.0 MiB +9.0 MiB +/d")
        .contains("overhead: journals", "other data on the same disks");
    assertThat(shell.run("df", "--report", "--json", "/d").mustBe(0).out())
        .contains("\"trashBytes\": " + 6 * MIB)
        .doesNotContain("overhead");
    assertThat(shell.run("df", "--report", "/missing").err()).contains("/missing: no such");
    shell.run("df", "/d").mustFail(2, "a path needs --report");
    assertThat(shell.run("df", "--report", "/d/kept").err()).contains("not a directory");

    cluster.stopChunkServer("cs4");
    assertThat(shell.run("df", "--report").mustBe(0).err())
        .contains("could not measure the disks of cs4");
  }

  @Test
  void duCountsDataOnceForTheCopiesOfAFileInTheTrash() {
    put("/original/file", MIB);
    fs.mkdirs("/copies");
    fs.clone("/original", "/copies/a");
    fs.clone("/original", "/copies/b");
    put("/linked/first", 2 * MIB);
    fs.createLink("/copies/link", "/linked/first");
    assertThat(fs.usage("/copies").storedBytes()).isZero();

    fs.delete("/original", true, false);
    fs.delete("/linked/first");
    assertThat(cluster.shell().run("du", "-s", "--json", "/copies").mustBe(0).out())
        .contains("\"storedBytes\": " + 9 * MIB);
    assertThat(fs.usage("/copies/link").storedBytes()).isEqualTo(6 * MIB);
    assertThat(List.of(fs.usage("/copies/a/file"), fs.usage("/copies/b")))
        .extracting(MasterApi.Usage::storedBytes)
        .containsExactlyInAnyOrder(0L, 3L * MIB);
    assertThat(fs.usage("/").storedBytes()).isEqualTo(report("/").total().getStored().getFiles());

    fs.restore("/original");
    assertThat(fs.usage("/copies").storedBytes()).isEqualTo(6 * MIB);
  }

  @Test
  void duSaysThatALargeTreeMayLackTheDataOfOriginals() {
    fs.mkdirs("/original");
    try (BulkWriter writer = fs.bulkWriter()) {
      for (int i = 0; i < 1_001; i++) {
        var _ = writer.put("/original/" + i, ByteBuffer.wrap(random(10)), CreateOptions.DEFAULT);
      }
    }
    fs.clone("/original", "/copy");
    assertThat(cluster.shell().run("du", "-s", "/original").mustBe(0).err()).isEmpty();
    fs.delete("/original", true, false);
    assertThat(cluster.shell().run("du", "-s", "/copy").mustBe(0).err())
        .contains("shares with the trash", "leasefs df --report /copy");
    assertThat(report("/copy").total().getStored().getFiles()).isEqualTo(3 * 10 * 1_001);
  }

  /** Waits until the replicas that erasure coding has replaced are deleted. */
  private SpaceReport settledReport() throws InterruptedException {
    while (report("/").disks().orElseThrow().overhead().stream()
        .anyMatch(part -> part.name().equals("awaiting_deletion") && part.bytes() > 0)) {
      Thread.sleep(100);
    }
    return report("/");
  }

  private SpaceReport report(String path) {
    return new SpaceSurvey(
            FilePath.parse(path),
            node -> servers.diagnostics(Links.chunkserver(node.server(), node.address())))
        .run(fs);
  }

  /** Asks du(1), which shares no code with the report. */
  private long bytesOnDisks() throws Exception {
    List<String> command = new ArrayList<>(List.of("du", "-s", "-B1"));
    cluster.names().forEach(name -> command.add(cluster.folder(name).toString()));
    try (var lines = new ProcessBuilder(command).start().inputReader()) {
      return lines.lines().mapToLong(line -> Long.parseLong(line.split("\t", -1)[0])).sum();
    }
  }

  /** The expected figures are in MiB. */
  private static void assertShare(
      SpaceShareProto actual, StoredBytesProto stored, FreedBytesProto freed) {
    StoredBytesProto has = actual.getStored();
    FreedBytesProto frees = actual.getFreed();
    assertThat(
            stored(
                mib(has.getFiles()),
                mib(has.getSnapshots()),
                mib(has.getTrash()),
                mib(has.getOpen())))
        .isEqualTo(stored);
    assertThat(
            freed(
                mib(frees.getFiles()),
                mib(frees.getSnapshots()),
                mib(frees.getTrash()),
                mib(frees.getAll())))
        .isEqualTo(freed);
  }

  private static StoredBytesProto stored(long files, long snapshots, long trash, long open) {
    return StoredBytesProto.newBuilder()
        .setFiles(files)
        .setSnapshots(snapshots)
        .setTrash(trash)
        .setOpen(open)
        .build();
  }

  private static FreedBytesProto freed(long files, long snapshots, long trash, long all) {
    return FreedBytesProto.newBuilder()
        .setFiles(files)
        .setSnapshots(snapshots)
        .setTrash(trash)
        .setAll(all)
        .build();
  }

  private static long mib(long bytes) {
    return Math.round((double) bytes / MIB);
  }

  private static Map<String, SpaceShareProto> byName(List<SpaceReport.Row> rows) {
    return rows.stream().collect(Collectors.toMap(SpaceReport.Row::name, SpaceReport.Row::share));
  }

  private FileStatus put(String path, int bytes) {
    fs.mkdirs(FilePath.parse(path).parent().text());
    try (FileWriter writer = fs.create(path)) {
      writer.write(random(bytes));
    }
    return fs.stat(path);
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }
}
