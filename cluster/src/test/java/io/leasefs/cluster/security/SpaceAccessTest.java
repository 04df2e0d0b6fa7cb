package io.leasefs.cluster.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.space.SpaceReport;
import io.leasefs.client.space.SpaceSurvey;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.StoredBytesProto;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** In secure mode, the report on space has only what the caller may list. */
@Tag("slow")
@Timeout(300)
class SpaceAccessTest {
  @Test
  void aUserSeesNeitherPrivateDirectoriesNorTheTrashOfOthers(@TempDir Path folder)
      throws Exception {
    MiniConfig config =
        MiniConfig.in(folder, 1, List.of("--replication", "1"), List.of())
            .withSecure(true)
            .withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs admin = cluster.connect();
        LeaseFs alice = connect(cluster, "alice");
        LeaseFs bob = connect(cluster, "bob")) {
      admin.mkdir("/home", false, 0777);
      alice.mkdir("/home/closed", false, 0700);
      alice.mkdir("/home/unlisted", false, 0711);
      alice.mkdir("/home/open", false, 0755);
      put(alice, "/home/closed/file", 1);
      put(alice, "/home/closed/old", 2);
      put(alice, "/home/unlisted/known/file", 4);
      put(alice, "/home/open/file", 8);
      put(alice, "/home/open/old", 16);
      admin.snapshots().create("/home", "all");
      alice.delete("/home/closed/old", false, true);
      alice.delete("/home/open/old", false, true);
      put(alice, "/home/open/deleted/file", 32);
      alice.delete("/home/open/deleted", true, false);
      alice.hold(put(alice, "/home/closed/held", 64).id());
      alice.delete("/home/closed/held", false, true);

      assertThat(report(alice, "/").total().getStored()).isEqualTo(stored(13, 18, 32, 64));
      SpaceReport seen = report(bob, "/home");
      assertThat(seen.total().getStored()).isEqualTo(stored(8, 16, 0, 0));
      assertThat(seen.directories())
          .extracting(SpaceReport.Row::name)
          .containsExactly("/home/open");
      assertThat(seen.owners()).containsExactly(new SpaceReport.Row("alice", seen.total()));
      assertThat(report(bob, "/").disks()).isEmpty();
      assertThat(report(bob, "/home/unlisted/known").total().getStored().getFiles()).isEqualTo(4);
      assertThatThrownBy(() -> report(bob, "/home/unlisted"))
          .hasMessageContaining("permission denied");
    }
  }

  private static StoredBytesProto stored(long files, long snapshots, long trash, long open) {
    return StoredBytesProto.newBuilder()
        .setFiles(files)
        .setSnapshots(snapshots)
        .setTrash(trash)
        .setOpen(open)
        .build();
  }

  private static LeaseFs connect(MiniCluster cluster, String user) {
    return LeaseFs.connect(
        cluster
            .clientConfig()
            .withCredentials(cluster.authority().issue(new Identity(user, Role.USER))));
  }

  private static FileStatus put(LeaseFs fs, String path, int bytes) {
    fs.mkdirs(FilePath.parse(path).parent().text());
    try (FileWriter writer = fs.create(path)) {
      writer.write(new byte[bytes]);
    }
    return fs.stat(path);
  }

  private static SpaceReport report(LeaseFs user, String path) {
    return new SpaceSurvey(FilePath.parse(path), _ -> fail("a user must not ask a chunkserver"))
        .run(user);
  }
}
