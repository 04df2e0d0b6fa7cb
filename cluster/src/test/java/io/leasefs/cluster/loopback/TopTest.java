package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.collect.ObjectArrays;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.cluster.SigningClient;
import io.leasefs.common.api.ClientKey;
import io.leasefs.fuse.Mount;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code leasefs top} and the activity in {@code client get}, with real mounts. A busy machine
 * changes all rates, so the figures that are checked here are the totals.
 */
@Tag("slow")
@Timeout(180)
class TopTest {
  private static final int MIB = 1 << 20;

  @AutoClose private static InProcessCluster cluster;

  @TempDir Path home;
  @TempDir Path first;
  @TempDir Path second;
  @AutoClose private final LeaseFs client = cluster.client();
  private final LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress()));
  private final List<Process> programs = new ArrayList<>();

  private interface Check {
    void run() throws Exception;
  }

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterEach
  void endPrograms() {
    programs.forEach(Process::destroyForcibly);
  }

  @Test
  void twoCommandsFindTheBusiestClientAndItsDirectory() throws Exception {
    MountTest.requireFuse();
    List.of("/data/train", "/build", "/logs", "/photos").forEach(client::mkdirs);
    AccessKey key = AccessKey.random();
    AtomicBoolean done = new AtomicBoolean();
    try (Mount _ = Mount.open(config, first, TestMountOptions.of("/"));
        Mount _ = Mount.open(config, second, TestMountOptions.of("/"));
        S3Gateway gateway = S3Gateway.start(GatewayConfig.onLoopback(config, key))) {
      var writer =
          CompletableFuture.supplyAsync(
              () -> shell().pipe(trickle(done), command("put", "-", "/logs/app.log")),
              Thread::startVirtualThread);
      Process busy =
          start(first, "while :; do head -c 1M /dev/zero >>data/train/f; sleep 0.2; done");
      Process light = start(second, "while :; do touch build/f; sleep 1; done");
      SigningClient s3 = new SigningClient(gateway.endpoint(), key);
      List<String> busiest = new ArrayList<>();
      int[] uploads = {0};

      eventually(() -> {
        s3.send("PUT", "/photos/2027/a", Map.of(), "x".repeat(1000));
        uploads[0]++;
        List<String> top = run("top").outLines();
        assertThat(top.get(3)).endsWith(" /data/train");
        assertThat(String.join("\n", top)).contains("/build", "/logs", "/photos/2027", key.id());
        busiest.addFirst(Splitter.on(' ').splitToList(top.get(3)).getFirst());
      });
      assertThat(run("client", "get", busiest.getFirst()).out())
          .contains("/data/train", "WAITS IN THE LAST", "chunkserver 127.0.0.1:");

      String gatewayId = idOf("/photos/2027");
      busy.destroyForcibly().waitFor();
      light.destroyForcibly().waitFor();
      done.set(true);
      writer.join().mustBe(0);
      eventually(() -> {
        assertThat(total(busiest.getFirst(), "writtenBytes"))
            .isEqualTo(client.stat("/data/train/f").lengthBytes());
        assertThat(total(gatewayId, "writtenBytes")).isEqualTo(uploads[0] * 1000L);
        assertThat(total(gatewayId, "operations")).isEqualTo(uploads[0]);
      });
    } finally {
      done.set(true);
    }
  }

  @Test
  void dataThatBypassesTheMasterCountsExactly() throws Exception {
    client.mkdirs("/exact");
    for (int size : List.of(3 * MIB, 100)) {
      try (FileWriter writer = client.create("/exact/" + size)) {
        writer.write(new byte[size]);
      }
    }
    try (LeaseFs reading = cluster.client();
        FileReader large = reading.open("/exact/" + 3 * MIB);
        InputStream small = reading.newInputStream("/exact/100")) {
      large.readFully(MIB, ByteBuffer.allocate(5_000));
      assertThat(large.stream().readAllBytes()).hasSize(3 * MIB);
      assertThat(small.readAllBytes()).hasSize(100);

      eventually(() -> {
        assertThat(total(id(client), "writtenBytes")).isEqualTo(3 * MIB + 100);
        assertThat(total(id(reading), "readBytes")).isEqualTo(3 * MIB + 5_100);
      });
    }
  }

  @Test
  void aMountsWaitsForALockAndForARecallAreNamed() throws Exception {
    MountTest.requireFuse();
    client.mkdirs("/shared");
    try (Mount _ = Mount.open(config, first, TestMountOptions.of("/shared"));
        Mount _ = Mount.open(config, second, TestMountOptions.of("/shared"))) {
      Process holder = start(first, "exec 9>lock; flock 9; ls -l >/dev/null; echo; read -r");
      assertThat(holder.getInputStream().read()).isEqualTo('\n');
      Process waiter = start(second, "mkdir -p own; touch lock; exec 9<lock; flock 9");

      eventually(() -> {
        List<JsonObject> longest = new ArrayList<>();
        for (JsonElement row : json("top").getAsJsonArray("clients")) {
          JsonObject activity = activity(row.getAsJsonObject().get("id").getAsString());
          List<JsonElement> waits = activity.getAsJsonArray("waits").asList();
          if (waits.stream().anyMatch(wait -> hasWaited(wait, "recall"))) {
            longest.add(waits.getFirst().getAsJsonObject());
          }
        }
        assertThat(longest).anyMatch(wait -> hasWaited(wait, "lock"));
      });
      holder.destroyForcibly().waitFor();
      assertThat(waiter.waitFor()).isZero();
    }
  }

  @Test
  @Timeout(30)
  void theKeyQEndsTheLiveView() {
    assertThat(shell().press("xq", command("top")).mustBe(0).out()).contains("\033[H", "active");
  }

  @Test
  void badOptionsAreRefused() {
    shell().run(command("top", "-n", "0")).mustFail(2, "--limit is 1 to 200, not 0");
    shell().run(command("top", "--once", "-w")).mustFail(2, "exclude each other");
    shell().run(command("top", "--client", "xyz")).mustFail(2, "hexadecimal");
    assertThat(run("top", "--user", "nobody-here").out()).isEqualTo("No client is active.\n");
  }

  private static boolean hasWaited(JsonElement wait, String kind) {
    JsonObject fields = wait.getAsJsonObject();
    return fields.get("for").getAsString().equals(kind) && fields.get("nanos").getAsLong() > 0;
  }

  /** An input of about 100 KiB a second. */
  private static InputStream trickle(AtomicBoolean done) {
    return new InputStream() {
      @Override
      public int read() {
        return done.get() ? -1 : 0;
      }

      @Override
      public int read(byte[] bytes, int from, int length) {
        LockSupport.parkNanos(100_000_000);
        int count = Math.min(length, 10 << 10);
        Arrays.fill(bytes, from, from + count, (byte) 'x');
        return done.get() ? -1 : count;
      }
    };
  }

  private Process start(Path directory, String script) throws IOException {
    Process program =
        new ProcessBuilder("bash", "-c", "cd \"$0\" && " + script, directory.toString()).start();
    programs.add(program);
    return program;
  }

  private static void eventually(Check check) throws Exception {
    for (int attempt = 0; ; attempt++) {
      try {
        check.run();
        return;
      } catch (AssertionError | IndexOutOfBoundsException notYet) {
        if (attempt == 120) {
          throw notYet;
        }
        Thread.sleep(500);
      }
    }
  }

  private static String id(LeaseFs fs) {
    return ClientKey.of(fs.client()).toString();
  }

  private String idOf(String directory) {
    return run("top", "--by", "client").outLines().stream()
        .filter(row -> row.endsWith(" " + directory))
        .map(row -> row.substring(0, ClientKey.DIGITS))
        .findFirst()
        .orElseThrow();
  }

  private long total(String id, String key) {
    JsonObject reported = activity(id).getAsJsonObject("reported");
    assertThat(reported).isNotNull();
    return reported.get(key).getAsLong();
  }

  private JsonObject activity(String id) {
    JsonObject activity = json("client", "get", id).getAsJsonObject("activity");
    assertThat(activity).isNotNull();
    return activity;
  }

  private JsonObject json(String... arguments) {
    return run(ObjectArrays.concat(arguments, "--json")).json().getFirst().getAsJsonObject();
  }

  private CommandLineRun run(String... arguments) {
    return shell().run(command(arguments)).mustBe(0);
  }

  private Shell shell() {
    return new Shell(Map.of("HOME", home.toString()));
  }

  private static String[] command(String... arguments) {
    String[] master = {"-m", cluster.masterAddress().toString()};
    return ObjectArrays.concat(master, arguments, String.class);
  }
}
