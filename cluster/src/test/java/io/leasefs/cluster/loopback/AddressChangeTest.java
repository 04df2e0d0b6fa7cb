package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.testkit.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Servers take each other's IP addresses, as recreated containers do. All use one port on different
 * loopback addresses. One chunkserver and one client keep running, and see outdated DNS for a
 * while.
 */
@Tag("slow")
@Tag("nightly")
@Timeout(300)
class AddressChangeTest {
  @TempDir Path directory;
  private Processes processes;
  private int port;
  private ServerAddress external;

  @BeforeEach
  void prepare() throws IOException {
    processes = new Processes(directory);
    port = FreePorts.next().port();
    external = FreePorts.next();
  }

  @AfterEach
  void stop() {
    processes.close();
  }

  @Test
  void serversAndClientsFindEachOtherAfterAddressesAreSwapped() throws Exception {
    hosts("current", 2, 3, 4);
    hosts("outdated", 2, 3, 4);
    start("cs3", "outdated");
    startOthers();
    try (LeaseFs files = LeaseFs.connect(LeaseFsConfig.of(List.of(external)))) {
      awaitAllServers(files);
      files.touch("/log", CreateOptions.DEFAULT, 0);
      Process client =
          processes.start(
              "client",
              List.of(),
              List.of(hostsFlag("outdated"), "-Dsun.net.inetaddr.ttl=1"),
              List.of(
                  "-m",
                  "fs_master_1:" + port,
                  "record",
                  "--per-line",
                  "--timeout",
                  "200s",
                  "-",
                  "/log"));
      send(client, "before\n");
      processes.await("the first record is stored", () -> read(files).equals("before\n"));

      // cs1 takes the master's address, cs2 takes cs1's, and the master takes cs2's.
      List.of("master", "cs1", "cs2").forEach(processes::kill);
      hosts("current", 4, 2, 3);
      startOthers();
      send(client, "after\n");
      processes.awaitLog("cs3", "wrong server at address=fs_master_1");
      processes.awaitLog("client", "wrong server at address=fs_master_1");

      // The master's name is right again; each of cs1 and cs2 resolves to the other.
      hosts("outdated", 4, 3, 2);
      awaitAllServers(files);
      int[] count = {0};
      processes.await(
          "cs3 reaches the wrong peer",
          () -> {
            String path = "/f" + count[0]++;
            files.touch(path, CreateOptions.DEFAULT, 0);
            try (RecordAppender records = files.recordAppender(path)) {
              records.append(new byte[1]);
            }
            return processes.log("cs3").contains("answered instead of cs");
          });

      hosts("outdated", 4, 2, 3);
      client.getOutputStream().close();
      assertThat(client.waitFor()).as(processes.log("client")).isZero();
      assertThat(read(files)).isEqualTo("before\nafter\n");
      Process wait =
          processes.start(
              "wait",
              List.of(),
              List.of(),
              List.of("-m", external.toString(), "wait", "--for", "healthy", "--timeout", "90s"));
      assertThat(wait.waitFor()).as(processes.log("wait")).isZero();
    }
  }

  private void awaitAllServers(LeaseFs files) throws Exception {
    processes.await(
        "three servers are live", () -> LeaseFs.join(files.admin().status()).nodesLive() == 3);
  }

  private static void send(Process client, String line) throws IOException {
    client.getOutputStream().write(line.getBytes(UTF_8));
    client.getOutputStream().flush();
  }

  private static String read(LeaseFs files) throws IOException {
    try (InputStream in = files.newInputStream("/log")) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private void startOthers() throws Exception {
    for (String name : List.of("master", "cs1", "cs2")) {
      start(name, "current");
    }
    for (String name : List.of("master", "cs1", "cs2")) {
      processes.awaitLog(name, "ready role=");
    }
  }

  private void start(String name, String hosts) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            name.equals("master")
                ? List.of("master", "--listen-external", external.toString())
                : List.of(
                    "chunkserver",
                    "--name",
                    name,
                    "--master",
                    "fs_master_1:" + port,
                    "--listen-external",
                    "127.0.0.1:0"));
    arguments.addAll(
        List.of(
            "--listen",
            "fs_" + name + "_1:" + port,
            "--data",
            directory.resolve(name).toString(),
            "--end-with-input"));
    processes.start(name, List.of(), List.of(hostsFlag(hosts)), arguments);
  }

  private String hostsFlag(String file) {
    return "-Djdk.net.hosts.file=" + directory.resolve(file);
  }

  private void hosts(String file, int master, int cs1, int cs2) throws IOException {
    String text =
        """
        127.0.0.1 localhost
        127.0.0.%d fs_master_1
        127.0.0.%d fs_cs1_1
        127.0.0.%d fs_cs2_1
        127.0.0.5 fs_cs3_1
        """
            .formatted(master, cs1, cs2);
    Files.move(
        Files.writeString(directory.resolve("hosts.new"), text),
        directory.resolve(file),
        StandardCopyOption.ATOMIC_MOVE);
  }
}
