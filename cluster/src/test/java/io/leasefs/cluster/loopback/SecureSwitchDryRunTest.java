package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.config.Credentials;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code leasefs mirror switch --dry-run}, between two secure clusters. */
@Tag("slow")
@Timeout(300)
class SecureSwitchDryRunTest {
  @TempDir Path home;

  @Test
  void usersWhomOnlyAclsNameAreListed() throws Exception {
    try (MiniCluster main = start("main");
        MiniCluster dr = start("dr")) {
      addContext("main", main);
      addContext("dr", dr);
      run("--context main mkdir /data");
      run("--context main setfacl -m u:alice:rx,g:staff:rx,d:u:bob:rx /data");
      run("mirror run main:/data dr:/data --once");
      run("--context dr identity revoke alice");

      assertThat(run("mirror switch main:/data dr:/data --dry-run"))
          .contains("alice: is named in an ACL, but is revoked at dr:/data", "ACLs name alice, bob")
          .doesNotContain("staff");
    }
  }

  private MiniCluster start(String name) throws Exception {
    return MiniCluster.start(
        MiniConfig.in(home.resolve(name), 1, List.of("--replication", "1"), List.of())
            .withSecure(true)
            .withJvmFlags("-XX:TieredStopAtLevel=1"));
  }

  private void addContext(String name, MiniCluster cluster) {
    Credentials admin = cluster.clientConfig().credentials().orElseThrow();
    run(
        "context add %s %s --tls-ca %s --tls-cert %s --tls-key %s"
            .formatted(
                name, cluster.masterAddresses().getFirst(), admin.ca(), admin.cert(), admin.key()));
  }

  private String run(String line) {
    return new Shell(Map.of("HOME", home.toString())).run(line.split(" ", -1)).mustBe(0).out();
  }
}
