package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasefs.chunkserver.ChunkServerMain;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.MasterMain;
import io.leasefs.s3.AccessKey;
import io.leasefs.server.certs.CertificateAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers that would be unusable do not start, and systemd retries them. */
class ServerStartTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "MASTER, --listen 127.0.0.2:0",
    "MASTER, --listen 127.0.0.1:0 --listen-external 127.0.0.2:0",
    "MASTER, --listen 127.0.0.1:0 --peers 1=127.0.0.2:9803 --listen-raft 127.0.0.1:0",
    "CHUNKSERVER, --listen 127.0.0.1:0 --advertise 127.0.0.2:0",
    "CHUNKSERVER, --listen 127.0.0.1:0 --listen-external 127.0.0.1:0 --advertise-external 127.0.0.2:0"
  })
  void theCertificateMustListEveryAdvertisedHost(Role role, String addresses) {
    assertThat(refusal(role, Instant.EPOCH, addresses))
        .hasMessageContaining("is not accepted for the advertised host 127.0.0.2");
  }

  /** The address is reserved for documentation, so no host could bind it. */
  @ParameterizedTest
  @CsvSource({
    "master --listen=192.0.2.1:1, listen",
    "master --listen-external=192.0.2.1:1, listen.external",
    "master --admin=192.0.2.1:1, admin",
    "master --peers=1=192.0.2.1:1, listen.raft",
    "chunkserver --listen=192.0.2.1:1, listen",
    "chunkserver --listen-external=192.0.2.1:1, listen.external",
    "chunkserver --admin=192.0.2.1:1, admin"
  })
  void noListenerLeavesLoopbackWithoutTls(String command, String setting) {
    List<String> flags = new ArrayList<>(List.of(command.split(" ")));
    boolean master = flags.removeFirst().equals("master");
    flags.add("--data=" + directory.resolve("data"));
    flags.addAll(master ? List.of() : List.of("--name=cs1", "--master=127.0.0.1:1"));
    assertThatThrownBy(
            () -> (master ? MasterMain.within(flags) : ChunkServerMain.within(flags)).close())
        .hasMessage(setting + ": 192.0.2.1:1 is open to other hosts, and has no TLS");
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"listen", "admin"})
  void gatewayDoesNotLeaveLoopbackWithoutTls(String setting) {
    AccessKey key = AccessKey.random();
    new Shell(
            Map.of(
                "XDG_CONFIG_HOME", directory.toString(),
                "LEASEFS_MASTER", "127.0.0.1:1",
                "LEASEFS_S3_ACCESS_KEY", key.id(),
                "LEASEFS_S3_SECRET_KEY", key.secret()))
        .run("s3", "--" + setting, "192.0.2.1:1")
        .mustFail(2, setting + ": 192.0.2.1:1 is open to other hosts");
  }

  @Test
  void systemdRetriesACertificateThatIsNotValidYet() throws IOException {
    Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
    assertRetried(refusal(Role.MASTER, tomorrow, "--listen 127.0.0.1:0"), "is not valid before");
  }

  @Test
  void systemdRetriesABusyPort() throws IOException {
    try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertRetried(
          refusal(Role.CHUNKSERVER, Instant.EPOCH, "--listen 127.0.0.1:" + busy.getLocalPort()),
          "cannot listen");
    }
  }

  private static void assertRetried(LeaseFsException refusal, String reason) throws IOException {
    assertThat(refusal).hasMessageContaining(reason);
    assertThat(Files.readString(Path.of("../conf/leasefs@.service")))
        .contains("\nRestart=on-failure\n", "\nStartLimitIntervalSec=0\n")
        .doesNotContainPattern(
            "(?m)^RestartPreventExitStatus=.*\\b" + refusal.code().exitCode() + "\\b");
  }

  /** Starts a server whose certificate lists 127.0.0.1. */
  private LeaseFsException refusal(Role role, Instant notBefore, String addresses) {
    boolean master = role == Role.MASTER;
    String own = master ? "--id 1" : "--name cs1 --master 127.0.0.1:1";
    List<String> flags =
        new ArrayList<>(List.of((own + " --admin 127.0.0.1:0 " + addresses).split(" ")));
    flags.addAll(List.of("--data", directory.resolve("data").toString()));
    flags.addAll(
        CertificateAuthority.create(directory)
            .issue(
                new Identity(master ? "master1" : "cs1", role),
                List.of("127.0.0.1"),
                notBefore,
                Instant.now().plus(CertificateAuthority.VALIDITY))
            .flags());
    return catchThrowableOfType(
        LeaseFsException.class,
        () -> (master ? MasterMain.within(flags) : ChunkServerMain.within(flags)).close());
  }
}
