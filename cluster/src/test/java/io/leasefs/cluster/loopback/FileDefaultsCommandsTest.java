package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileStatus;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Commands, the Java API and NIO give new files the defaults of their directory. */
class FileDefaultsCommandsTest {
  private static final FileDefaults DEFAULTS = new FileDefaults(2, 3 << 20, Durability.SYNCED);
  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs fs = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void defaultsAreSetShownAndCleared() {
    run("mkdir -p /edit/old").mustBe(0);
    assertThat(run("defaults set --chunk-size 3MiB /edit").err()).contains("-R");
    assertThat(fs.stat("/edit/old").fileDefaults().isEmpty()).isTrue();
    run("defaults set -R --durability synced /edit").mustBe(0);
    assertThat(run("defaults get /edit").out())
        .contains("3MiB (directory)", "3 (cluster)", "synced (directory)");
    assertThat(fs.stat("/edit/old").fileDefaults().durability()).isEqualTo(Durability.SYNCED);

    run("defaults set /edit").mustFail(2, "no setting given");
    run("defaults set --chunk-size 4KiB /edit").mustFail(2, "1 MiB to 1 GiB");
    run("defaults set --chunk-size 0 /edit").mustFail(2, "1 MiB to 1 GiB");
    assertThat(run("defaults set -R --replication 3 /edit").err()).isEmpty();
    assertThat(run("defaults set -R --replication 4 /edit").err()).contains("only 3 servers");
    run("defaults set --replication 17 /edit").mustFail(2, "1 to 16");
    run("defaults set --durability fast /edit").mustFail(2, "unknown durability");
    run("defaults clear -R /edit").mustBe(0);
    assertThat(run("defaults get /edit /edit/old").out()).doesNotContain("directory");
  }

  @Test
  void everyWayToCreateAFileFollowsTheDirectory() throws Exception {
    directory("/all");
    put("/source", CreateOptions.DEFAULT);
    put("/all/new/small", CreateOptions.DEFAULT.withParents(true));
    put("/all/second", CreateOptions.DEFAULT);
    try (FileWriter writer = fs.createWithChunk("/all/stream", CreateOptions.DEFAULT)) {
      writer.write(new byte[4 << 20]);
    }
    run("touch /all/empty").mustBe(0);
    run("cp /source /all/cp").mustBe(0);
    try (FileSystem nio =
        FileSystems.newFileSystem(
            URI.create("leasefs://" + cluster.masterAddress() + "/"), Map.of())) {
      Files.write(nio.getPath("/all/nio"), new byte[5]);
      Files.copy(nio.getPath("/source"), nio.getPath("/all/nio-copy"));
    }

    for (String name : List.of("new/small", "second", "stream", "empty", "cp", "nio", "nio-copy")) {
      assertThat(settings("/all/" + name)).as(name).isEqualTo(DEFAULTS);
    }
    assertThat(fs.stat("/all/stream").chunkCount()).isEqualTo(2);
    assertThat(run("cat /all/new/small").out()).isEqualTo("a");
  }

  @Test
  void aChoiceWinsEvenIfItIsTheClustersDefault() {
    directory("/chosen");
    long chunkBytes = fs.greeting().chunkBytes();
    CreateOptions sizes = CreateOptions.DEFAULT.withReplication(3).withChunkBytes(chunkBytes);
    put("/chosen/sizes", sizes);
    put("/chosen/durability", CreateOptions.DEFAULT.withDurability(Durability.REPLICATED));
    fs.createExclusive("/chosen/all", sizes.withDurability(Durability.REPLICATED), false).close();

    assertThat(settings("/chosen/sizes"))
        .isEqualTo(new FileDefaults(3, chunkBytes, Durability.SYNCED));
    assertThat(settings("/chosen/durability"))
        .isEqualTo(DEFAULTS.withDurability(Durability.REPLICATED));
    assertThat(settings("/chosen/all"))
        .isEqualTo(new FileDefaults(3, chunkBytes, Durability.REPLICATED));
  }

  @Test
  void anExactCopyKeepsTheDefaultsThatItsNewParentDoesNotSet() {
    directory("/kept");
    fs.mkdir("/kept/sub");
    FileDefaults own = DEFAULTS.withReplication(1);
    fs.setFileDefaults("/kept/sub", own);
    put("/kept/chosen", CreateOptions.DEFAULT.withReplication(3));
    fs.mkdir("/receiver");
    fs.setFileDefaults("/receiver", FileDefaults.NONE.withChunkBytes(5 << 20));

    run("cp -a /kept /exact").mustBe(0);
    run("cp -a --reflink /kept /cloned").mustBe(0);
    run("cp -a /kept /receiver/exact").mustBe(0);
    run("cp -r /kept /plain").mustBe(0);

    for (String copy : List.of("/exact", "/cloned")) {
      assertThat(fs.stat(copy).fileDefaults()).as(copy).isEqualTo(DEFAULTS);
      assertThat(fs.stat(copy + "/sub").fileDefaults()).as(copy).isEqualTo(own);
      assertThat(settings(copy + "/chosen")).as(copy).isEqualTo(DEFAULTS.withReplication(3));
    }
    assertThat(fs.stat("/receiver/exact/sub").fileDefaults())
        .isEqualTo(own.withChunkBytes(5 << 20));
    assertThat(fs.stat("/plain").fileDefaults()).isEqualTo(FileDefaults.NONE);
  }

  private void directory(String path) {
    fs.mkdir(path);
    fs.setFileDefaults(path, DEFAULTS);
  }

  private void put(String path, CreateOptions options) {
    try (BulkWriter bulk = fs.bulkWriter()) {
      LeaseFs.join(
          bulk.put(path, ByteBuffer.wrap(new byte[] {'a'}), options, false, Optional.empty()));
    }
  }

  private FileDefaults settings(String path) {
    FileStatus file = fs.stat(path);
    return new FileDefaults(file.replication(), file.chunkBytes(), file.durability());
  }

  private CommandLineRun run(String line) {
    return cluster.shell().run(line.split(" ", -1));
  }
}
