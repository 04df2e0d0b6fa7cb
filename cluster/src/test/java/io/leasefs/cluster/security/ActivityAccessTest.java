package io.leasefs.cluster.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientWaits;
import io.leasefs.common.api.Load;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.ClientActivityProto;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.NamedLoadProto;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** In secure mode, a user sees only that user's activity, and only directories it may list. */
@Tag("slow")
@Timeout(300)
class ActivityAccessTest {
  private long reports = 1_000;

  @Test
  void usersNeitherSeeNorChangeTheFiguresOfOthers(@TempDir Path folder) throws Exception {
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
      alice.mkdir("/home/closed/inner", false, 0755);
      bob.mkdir("/home/bob", false, 0700);
      ClientKey key = ClientKey.of(alice.client());

      report(alice, alice.client(), "/home/closed/inner", 10);
      report(bob, alice.client(), "/home/closed/inner", 1_000);

      GetActivityResponse own = sample(alice, Optional.empty(), key);
      assertThat(own.getTotal().getOperations()).isEqualTo(10);
      assertThat(own.getDirectoriesList())
          .extracting(NamedLoadProto::getName)
          .containsExactly("/home/closed/inner");

      GetActivityResponse forged = sample(bob, Optional.empty(), key);
      assertThat(forged.getTotal().getOperations()).isEqualTo(1_000);
      assertThat(forged.toString()).contains("/home").doesNotContain("closed", "alice");
      assertThat(sample(bob, Optional.of("alice"), key).getClientsList()).isEmpty();

      List<ClientActivityProto> all = sample(admin, Optional.empty(), key).getClientsList();
      assertThat(all).extracting(ClientActivityProto::getUser).containsExactly("bob", "alice");
      assertThat(all).extracting(ClientActivityProto::hasStatus).containsExactly(false, true);
    }
  }

  private void report(LeaseFs sender, ClientId client, String directory, int operations) {
    Map<FilePath, Load> loads = Map.of(new FilePath(directory), new Load(operations, 0, 0, 0));
    var report =
        new ActivityReport(
            reports++, 1_000_000_000L, false, Load.NONE, loads, Map.of(), ClientWaits.NONE);
    LeaseFs.join(
        InternalAccess.files(sender)
            .router()
            .poll("report", 0, master -> master.reportActivity(client, report)));
  }

  private static GetActivityResponse sample(
      LeaseFs reader, Optional<String> user, ClientKey client) {
    var query = GetActivityRequest.newBuilder().setLimit(10).setClient(client.value());
    user.ifPresent(query::setUser);
    return LeaseFs.join(reader.admin().activity(query.build()));
  }

  private static LeaseFs connect(MiniCluster cluster, String user) {
    return LeaseFs.connect(
        cluster
            .clientConfig()
            .withCredentials(cluster.authority().issue(new Identity(user, Role.USER))));
  }
}
