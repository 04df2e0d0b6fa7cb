package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileHandle;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The small-file path against a real master and real chunkservers. */
class SmallFilesTest {
  private static final CreateOptions OPTIONS = CreateOptions.DEFAULT.withParents(true);

  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs files = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void emptyFileHasNoChunkAndIsClosedWithItsClient() {
    try (LeaseFs other = cluster.client()) {
      FileWriter writer = other.create("/empty");
      assertThat(files.stat("/empty").openWriters()).isOne();
      writer.close();
      assertThat(other.stat("/empty").openWriters()).isZero();
      other.create("/empty-2").close();
    }
    assertThat(files.stat("/empty-2"))
        .extracting(FileStatus::openWriters, FileStatus::chunkCount)
        .containsExactly(0, 0);
  }

  @Test
  void filesOnBothSidesOfTheLimitReadBack() throws IOException {
    for (int length :
        List.of(1, 65_537, BulkWriter.MAX_FILE_BYTES, BulkWriter.MAX_FILE_BYTES + 1)) {
      FileWriter writer =
          files.create("/size-" + length, OPTIONS.withDurability(Durability.SYNCED));
      writer.write(bytes(length));
      writer.close();
      assertThat(writer.acknowledged()).isEqualTo(length);
      assertThat(writer.closedAs().orElseThrow().lengthBytes()).isEqualTo(length);
      assertThat(read("/size-" + length)).isEqualTo(bytes(length));
    }
  }

  @Test
  void appendReopensTheChunkOfAPut() throws IOException {
    try (BulkWriter bulk = files.bulkWriter()) {
      bulk.put("/appended", ByteBuffer.wrap(new byte[] {1}), OPTIONS).join();
    }
    try (FileWriter writer = files.append("/appended")) {
      writer.write(2);
    }
    assertThat(read("/appended")).containsExactly(1, 2);
    assertThat(files.stat("/appended").chunkCount()).isOne();
  }

  @Test
  void redirectedOutputIsStoredWithoutALease() throws IOException {
    try (FileHandle handle = redirectTo("/redirected")) {
      handle.write(0, ByteBuffer.wrap(new byte[] {1, 2}));
    }
    assertThat(read("/redirected")).containsExactly(1, 2);
    assertThat(files.stat("/redirected").openWriters()).isZero();
    assertThat(cluster.shell().run("lease", "timeline", "/redirected").out())
        .contains("recorded no lease");
  }

  @Test
  void redirectedOutputOverwritesWhatAnotherClientWroteMeanwhile() throws IOException {
    try (LeaseFs other = cluster.client();
        FileHandle afterClose = redirectTo("/other-closed");
        FileHandle beforeClose = redirectTo("/other-open");
        FileWriter open = other.append("/other-open")) {
      try (FileWriter closed = other.append("/other-closed")) {
        closed.write(new byte[] {7, 8});
      }
      open.write(new byte[] {7, 8});
      open.flush();
      for (FileHandle handle : List.of(afterClose, beforeClose)) {
        handle.write(0, ByteBuffer.wrap(new byte[] {1}));
        handle.closeDuplicate();
      }
    }
    assertThat(read("/other-closed")).containsExactly(1, 8);
    assertThat(read("/other-open")).containsExactly(1, 8);
  }

  private FileHandle redirectTo(String path) {
    FileHandle handle = files.handles().create(path, OPTIONS);
    handle.closeDuplicate();
    return handle;
  }

  @Test
  void closeFollowsARenameAndAnotherWriter() throws IOException {
    try (LeaseFs other = cluster.client();
        FileWriter renamed = files.create("/old");
        FileWriter shared = files.create("/shared")) {
      renamed.write(1);
      shared.write(3);
      other.rename("/old", "/new", false);
      try (FileWriter first = other.append("/shared")) {
        first.write(2);
      }
    }
    assertThat(read("/new")).containsExactly(1);
    assertThat(read("/shared")).containsExactly(2, 3);
  }

  @Test
  void atomicPutThatLosesItsNameLeavesTheWinner() throws IOException {
    try (AtomicPut loser = files.put("/race/f", OPTIONS, false);
        AtomicPut winner = files.put("/race/f", OPTIONS, false)) {
      loser.writer().write(1);
      winner.writer().write(2);
      assertThat(winner.commit(Optional.of(42L)).modifiedMillis()).isEqualTo(42);
      assertThatThrownBy(loser::commit)
          .isInstanceOfSatisfying(
              LeaseFsException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.ALREADY_EXISTS));
    }
    assertThat(read("/race/f")).containsExactly(2);
    assertThat(files.usage("/race").files()).isOne();
  }

  @Test
  void badPutsFailAlone() {
    ByteBuffer one = ByteBuffer.allocate(1);
    files.mkdirs("/bad/directory");
    try (BulkWriter bulk = files.bulkWriter()) {
      var puts =
          List.of(
              bulk.put("relative", one, OPTIONS),
              bulk.put("/bad/large", ByteBuffer.allocate(BulkWriter.MAX_FILE_BYTES + 1), OPTIONS),
              bulk.put("/bad/replicas", one, OPTIONS.withReplication(17)),
              bulk.put("/bad/directory", one, OPTIONS, true, Optional.empty()),
              bulk.put("/bad/no/parent", one, CreateOptions.DEFAULT),
              bulk.put("/bad/good", one, OPTIONS));
      bulk.flush();
      assertThat(puts)
          .map(put ->
              put.handle((status, e) -> e == null ? "OK" : ((LeaseFsException) e).code().name())
                  .getNow("pending"))
          .containsExactly(
              "INVALID_PATH",
              "INVALID_ARGUMENT",
              "INVALID_ARGUMENT",
              "IS_A_DIRECTORY",
              "NOT_FOUND",
              "OK");
    }
  }

  @Test
  @Tag("slow")
  void bulkWriteSurvivesRestartsAndIsRepaired() throws Exception {
    List<CompletableFuture<FileStatus>> puts = new ArrayList<>();
    try (BulkWriter bulk = files.bulkWriter()) {
      for (int i = 0; i < 400; i++) {
        puts.add(bulk.put("/bulk/" + i, ByteBuffer.wrap(bytes(i)), OPTIONS));
        switch (i) {
          case 100 -> {
            puts.get(1).join();
            cluster.stopChunkServer("cs2");
          }
          case 200 -> {
            puts.get(101).join();
            cluster.stopMaster();
          }
          case 300 -> cluster.startMaster();
          default -> {}
        }
      }
    }
    cluster.startChunkServer("cs2");
    cluster.awaitNodes(3);
    cluster.shell().run("--timeout", "60s", "wait", "--for", "healthy").mustBe(0);
    for (int i = 1; i < puts.size(); i++) {
      assertThat(puts.get(i)).isCompleted();
      assertThat(read("/bulk/" + i)).isEqualTo(bytes(i));
      assertThat(files.layout("/bulk/" + i).chunks().getFirst().configuration().members())
          .hasSize(3);
    }
  }

  private static byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private byte[] read(String path) throws IOException {
    try (var in = files.newInputStream(path)) {
      return in.readAllBytes();
    }
  }
}
