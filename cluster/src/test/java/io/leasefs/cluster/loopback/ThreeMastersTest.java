package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.master.leader.LeaderLease;
import io.leasefs.testkit.FreePorts;
import io.leasefs.testkit.Hosts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.RaftLinks;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three master processes on real Ratis. Every test leaves all of them running and connected. */
@Tag("slow")
@Timeout(300)
class ThreeMastersTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  @TempDir static Path directory;
  private static RaftLinks links;
  private static Channels channels;
  private static MiniCluster cluster;
  private static LeaseFs client;

  @BeforeAll
  static void start() throws IOException {
    links = new RaftLinks(Hosts.LOOPBACK);
    channels = new Channels("test", 1);
    cluster =
        MiniCluster.start(
            links.connect(
                MiniConfig.in(directory, 3, List.of("--replication", "2"), List.of())
                    .withMasters(3)
                    .withJvmFlags("-XX:TieredStopAtLevel=1")));
    client = cluster.connect();
  }

  @AfterAll
  static void stop() {
    client.close();
    channels.close();
    cluster.close();
    links.close();
  }

  @AfterEach
  void heal() {
    cluster.masters().forEach(links::reconnect);
    cluster.masters().forEach(ServerChild::thaw);
    cluster.restartAll();
    for (ServerChild master : cluster.masters()) {
      while (run(master, "masters", "ls").mustBe(0).out().contains("unreachable")) {
        LockSupport.parkNanos(100_000_000);
      }
    }
  }

  @Test
  void followerRedirectsAndLookupsWriteNothing() {
    ServerChild follower = followers().getFirst();
    run(follower, "mkdir", "/redirected").mustBe(0);
    long before = LeaseFs.join(client.admin().status()).logIndex();
    for (int i = 0; i < 100; i++) {
      client.stat("/redirected");
    }
    assertThat(LeaseFs.join(client.admin().status()).logIndex() - before)
        .as("entries of background work")
        .isLessThan(20);
    run(follower, "masters", "transfer-leader", follower.fact("server")).mustBe(0);
    assertThat(cluster.leader()).isSameAs(follower);
    run(follower, "masters", "transfer-leader", "9").mustFail(3, "no such master");
    run(follower, "masters", "add", "nine").mustFail(2, "ID=HOST:PORT");
    run(follower, "masters", "add", "9=" + follower.address()).mustFail(2, "not the Raft port");
  }

  @Test
  void aRunningClientOutlivesTheOnlyMasterOnItsList() {
    ServerChild listed = cluster.leader();
    LeaseFsConfig config =
        LeaseFsConfig.of(listed.address().toString()).withProgram(new Program("one-address", ""));
    try (LeaseFs running = LeaseFs.connect(config)) {
      assertThat(running.exists("/")).isTrue(); // A lookup sends no greeting.
      while (!run(listed, "client", "ls").mustBe(0).out().contains("one-address")) {
        LockSupport.parkNanos(100_000_000);
      }
      listed.kill();
      running.mkdirs("/outlived");
    }
    assertThat(client.exists("/outlived")).isTrue();
  }

  @Test
  void pausedLeaderNeitherAnswersNorRenews() throws Exception {
    ServerChild old = cluster.leader();
    Probe probe = new Probe(old, "/paused");
    old.freeze();
    links.isolate(old); // so that it does not learn of its successor when it resumes
    client.delete("/paused");
    List<CompletableFuture<?>> queued = probe.send();
    old.thaw();
    assertRefused(queued);
  }

  @Test
  void isolatedLeaderNeitherAnswersNorRenews() throws Exception {
    ServerChild old = cluster.leader();
    Probe probe = new Probe(old, "/isolated");
    links.isolate(old);
    // Until its leader lease ends, no successor serves and the old leader may still answer.
    Thread.sleep(Duration.ofNanos(3 * LeaderLease.TTL_NANOS));
    assertRefused(probe.send()); // sent while Ratis still considers it the leader
    client.delete("/isolated");
    assertRefused(probe.send());

    assertThat(run(old, "stat", "/isolated", "--timeout", "3s").mustBe(6).err())
        .contains("no quorum");
    run(old, "stat", "/isolated", "--stale-ok").mustBe(0);
    run(old, "cat", "/isolated", "--stale-ok", "--read", "STRICT", "--timeout", "1s").mustBe(6);
    run(old, "put", "-", "/isolated", "--stale-ok", "--timeout", "1s").mustBe(6);
    run(old, "find", "/isolated", "--stale-ok", "-name", "x").mustBe(0);
    run(old, "find", "/isolated", "--stale-ok", "--timeout", "1s", "-name", "x", "-delete")
        .mustBe(6);
    assertThat(run(old, "masters", "ls").mustBe(0).out()).contains("unreachable");
    ServerChild leader = cluster.leader();
    assertThat(run(leader, "status", "--check").mustBe(10).out()).contains("masters down");
    run(leader, "masters", "rm", leader.fact("server"), "--yes").mustFail(2, "no quorum");
  }

  @Test
  void rollingRestartUnderLoadCausesNoError() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    client.create("/log").close();
    CompletableFuture<String> load =
        CompletableFuture.supplyAsync(() -> writeUntil(done), Thread::startVirtualThread);
    try {
      for (ServerChild server : cluster.servers()) {
        server.stop(60);
        cluster.restartAll();
        cluster.awaitHealthy(LIMIT);
      }
    } finally {
      done.set(true);
    }
    String written = load.get();
    assertThat(read("/log")).isNotEmpty().isEqualTo(written);
    written.lines().forEach(name -> assertThat(read(name)).isEqualTo(name + "\n"));
  }

  private static String writeUntil(AtomicBoolean done) {
    StringBuilder written = new StringBuilder();
    try (RecordAppender log = client.recordAppender("/log")) {
      for (int i = 0; !done.get(); i++) {
        String line = "/file" + i + "\n";
        try (FileWriter file = client.create(line.strip())) {
          file.write(line.getBytes(StandardCharsets.UTF_8));
        }
        log.append(line.getBytes(StandardCharsets.UTF_8));
        assertThat(read(line.strip())).isEqualTo(line);
        written.append(line);
        LockSupport.parkNanos(100_000_000);
      }
    }
    return written.toString();
  }

  private static String read(String path) {
    try (InputStream in = client.newInputStream(path)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Lookups and the renewals of a client and a chunkserver, sent to one master without retries. */
  private static final class Probe {
    private final RemoteMaster master;
    private final FilePath path;
    private final ServerId server;
    private final ClientId id = new ClientId(1, System.nanoTime());
    private final SessionId session;
    private final Registration.Response registered;
    private final AtomicLong sequence = new AtomicLong();

    Probe(ServerChild leader, String name) throws Exception {
      master = new RemoteMaster(channels, leader.address(), LIMIT.toNanos());
      path = new FilePath(name);
      server = new ServerId(name.substring(1));
      client.mkdir(name);
      client.touch(name + ".open", CreateOptions.DEFAULT, 0);
      RequestId request =
          new RequestId(
              id,
              1,
              1,
              master
                  .greet(id, Locality.UNKNOWN, ClientDescription.UNKNOWN)
                  .get()
                  .newestForgetting());
      session = master.openForWrite(request, new FilePath(name + ".open"), 0).get().session();
      registered =
          master
              .register(
                  new Registration.Request(
                      "",
                      server,
                      Endpoints.of(FreePorts.next()),
                      "rack",
                      1,
                      System.nanoTime(),
                      Lineage.UNKNOWN,
                      "boot",
                      List.of(),
                      0,
                      0,
                      Release.CURRENT))
              .get();
      send().forEach(CompletableFuture::join);
    }

    List<CompletableFuture<?>> send() {
      return List.of(
          master.stat(path),
          master.status(),
          master.renew(id, session, Optional.empty()),
          heartbeat());
    }

    private CompletableFuture<?> heartbeat() {
      CompletableFuture<Heartbeat.Response> answer = new CompletableFuture<>();
      ClusterApi.HeartbeatStream stream =
          master.heartbeat(
              answer::complete, why -> answer.completeExceptionally(new IOException(why)));
      // An unconfirmed heartbeat gets no answer, so it is repeated like a chunkserver's.
      Thread.startVirtualThread(() -> {
        while (!answer.isDone()) {
          stream.send(
              new Heartbeat.Request(
                  registered.clusterId(),
                  server,
                  1,
                  sequence.incrementAndGet(),
                  registered.term(),
                  registered.session(),
                  0,
                  Optional.empty(),
                  List.of(),
                  List.of(),
                  List.of(),
                  List.of(),
                  List.of(),
                  List.of(),
                  List.of(),
                  List.of(),
                  0,
                  0,
                  0,
                  0,
                  Optional.empty(),
                  0,
                  Copies.Report.NONE,
                  Release.CURRENT,
                  /* stopping= */ false,
                  List.of(),
                  Heartbeat.Observations.NONE));
          LockSupport.parkNanos(200_000_000);
        }
        stream.close();
      });
      return answer.thenAccept(response -> {
        if (response.status() == Heartbeat.Status.NOT_LEADER) {
          throw new LeaseFsException(ErrorCode.NOT_LEADER, "not renewed");
        }
      });
    }
  }

  private static void assertRefused(List<CompletableFuture<?>> answers) {
    for (CompletableFuture<?> answer : answers) {
      assertThatThrownBy(answer::get)
          .cause()
          .isInstanceOfSatisfying(
              LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NOT_LEADER));
    }
  }

  private static List<ServerChild> followers() {
    ServerChild leader = cluster.leader();
    return cluster.masters().stream().filter(master -> !master.equals(leader)).toList();
  }

  private static CommandLineRun run(ServerChild master, String... arguments) {
    return new Shell(
            Map.of("HOME", directory.toString(), "LEASEFS_MASTER", master.address().toString()))
        .run(arguments);
  }
}
