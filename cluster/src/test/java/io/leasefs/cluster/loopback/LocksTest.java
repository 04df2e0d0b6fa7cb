package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.Election;
import io.leasefs.client.FencedLock;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Locks and elections through the library and the command line, over gRPC. */
@Timeout(120)
class LocksTest {
  private static InProcessCluster cluster;
  private final LeaseFs alice = cluster.client();
  private final LeaseFs bob = cluster.client();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(2);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void disconnect() {
    alice.close();
    bob.close();
    threads.close();
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(5);
    }
  }

  private void awaitWaiters(String name, int count) throws InterruptedException {
    await(() -> alice.locks().get(name).orElseThrow().waiters() == count);
  }

  @Test
  void threadsOfSeveralClientsTakeTurnsWithIncreasingTokens() throws Exception {
    List<Long> tokens = Collections.synchronizedList(new ArrayList<>());
    List<Future<?>> contenders = new ArrayList<>();
    for (LeaseFs client : List.of(alice, alice, bob, bob)) {
      contenders.add(
          threads.submit(() -> {
            for (int i = 0; i < 10; i++) {
              try (FencedLock lock = client.locks().acquire("turns")) {
                assertThat(client.locks().get("turns").map(LockStatus::token))
                    .contains(lock.token());
                tokens.add(lock.token());
              }
            }
          }));
    }
    for (Future<?> contender : contenders) {
      contender.get();
    }
    assertThat(tokens).hasSize(40).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void waiterThatGivesUpLeavesTheQueueAndClosingTheClientReleases() throws Exception {
    FencedLock held = alice.locks().acquire("queue");
    assertThat(bob.locks().tryAcquire("queue")).isEmpty();
    assertThat(bob.locks().tryAcquire("queue", LockOptions.DEFAULT, Duration.ofMillis(30)))
        .isEmpty();
    awaitWaiters("queue", 0);
    Future<FencedLock> waiter = threads.submit(() -> bob.locks().acquire("queue"));
    awaitWaiters("queue", 1);
    waiter.cancel(true);
    awaitWaiters("queue", 0);
    alice.close();
    assertThat(held.isHeld()).isFalse();
    assertThat(bob.locks().tryAcquire("queue")).isPresent();
  }

  @Test
  void observerSeesEachLeader() throws Exception {
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    Election first = alice.locks().election("leader");
    var observing = first.observe(leader -> seen.add(leader.map(LockStatus::value).orElse("none")));
    assertThat(seen.take()).isEqualTo("none");
    first.campaign("alice");
    assertThat(seen.take()).isEqualTo("alice");
    Future<FencedLock> second =
        threads.submit(() -> bob.locks().election("leader").campaign("bob"));
    awaitWaiters("leader", 1);
    first.resign();
    assertThat(seen.take()).isEqualTo("bob");
    assertThat(cluster.shell().run("elect", "leader").mustBe(0).out()).isEqualTo("bob\n");
    second.get().close();
    assertThat(seen.take()).isEqualTo("none");
    assertThat(observing.cancel(false)).isTrue();
  }

  @Test
  void commandsAcquireAndReleaseByToken() {
    Shell shell = cluster.shell();
    String token =
        shell.run("lock", "acquire", "cli", "--ttl", "5m", "--owner", "me").mustBe(0).out().strip();
    assertThat(shell.run("lock", "ls").out()).containsPattern("cli +" + token + " +me");
    assertThat(
            shell.run("lock", "get", "cli", "--json").json().getFirst().getAsJsonObject().keySet())
        .containsExactly(
            "name",
            "token",
            "owner",
            "value",
            "acquired",
            "ttlMillis",
            "remainingMillis",
            "waiters");
    shell
        .run("lock", "run", "cli", "--wait", "0", "--", "true")
        .mustFail(10, "held by someone else");
    shell.run("lock", "release", "cli").mustFail(2, "not confirmed");
    shell.run("lock", "release", "cli", "--token", "1").mustFail(8, "held by me");
    shell.run("lock", "release", "cli", "--token", token).mustBe(0);
    shell
        .run(
            "lock",
            "run",
            "cli",
            "--",
            "sh",
            "-c",
            "test $LEASEFS_FENCING_TOKEN -gt " + token + " && exit 42")
        .mustBe(42);
    shell.run("lock", "run", "cli", "--", "/no/such/program").mustFail(2, "cannot run");
    shell.run("lock", "run", "cli", "true", "-v", "x").mustFail(2, "'-v' could be an option");
    shell.run("lock", "run", "cli", "true", "x", "--quiet").mustFail(2, "'--quiet' could be");
    assertThat(shell.run("lock", "run", "cli", "true", "-d").mustBe(2).err())
        .contains("put '--' before");
    assertThat(shell.run("lock", "run", "cli", "true", "--wait", "0").mustBe(0).err())
        .contains("'--wait' is read by lock run");
    assertThat(shell.run("lock", "run", "cli", "--", "true", "-v", "--wait").mustBe(0).err())
        .isEmpty();
    shell.run("lock", "get", "cli").mustFail(3, "nobody holds cli");
    shell.run("lock", "acquire", "cli", "--ttl", "2h").mustFail(2, "between 1s and 1h");
    shell.run("lock", "acquire", "a\nb").mustFail(2, "control characters");
  }

  @Test
  @Tag("slow")
  void commandThatIgnoresSigtermIsKilledWhenItsLockIsLost(@TempDir Path directory)
      throws Exception {
    Future<CommandLineRun> run =
        threads.submit(() ->
            cluster
                .shell()
                .in(directory)
                .run(
                    "lock",
                    "run",
                    "lost",
                    "--",
                    "sh",
                    "-c",
                    "trap '' TERM; echo $$ > new; mv new pid; sleep 60"));
    await(() -> Files.exists(directory.resolve("pid")));
    ProcessHandle command =
        ProcessHandle.of(Long.parseLong(Files.readString(directory.resolve("pid"), UTF_8).strip()))
            .orElseThrow();
    cluster.shell().run("lock", "release", "lost", "--yes").mustBe(0);
    run.get().mustFail(8, "lost the lock lost: it was revoked");
    assertThat(command.isAlive()).isFalse();
  }

  @Test
  @Tag("slow")
  void holderAndWaiterSurviveAMasterRestartThatIsShorterThanTheirTtl() throws Exception {
    LockOptions minute = LockOptions.DEFAULT.withTtl(Duration.ofMinutes(1));
    FencedLock held = alice.locks().acquire("restart", minute);
    FencedLock brief = alice.locks().acquire("brief", minute.withTtl(Duration.ofSeconds(1)));
    Future<FencedLock> waiter = threads.submit(() -> bob.locks().acquire("restart", minute));
    awaitWaiters("restart", 1);
    cluster.stopMaster();
    assertThat(brief.whenLost().get()).contains("not renewed");
    cluster.startMaster();
    assertThat(bob.locks().get("restart").map(LockStatus::token)).contains(held.token());
    assertThat(held.isHeld()).isTrue();
    assertThat(brief.isHeld()).isFalse();
    assertThat(waiter).isNotDone();
    held.close();
    assertThat(waiter.get().token()).isGreaterThan(held.token());
  }

  private long nextToken() {
    try (FencedLock lock = alice.locks().acquire("fence")) {
      return lock.token();
    }
  }

  private static void assertFenced(Runnable write) {
    assertThatThrownBy(write::run)
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.FENCED));
  }

  @Test
  void formerHolderIsFencedInAnotherClientAndInTheSameOne() {
    alice.touch("/records", CreateOptions.DEFAULT, 0);
    RecordAppender first = alice.recordAppender("/records", nextToken());
    first.append(UTF_8.encode("1"));
    RecordAppender second = bob.recordAppender("/records", nextToken());
    assertFenced(() -> first.append(UTF_8.encode("late")));
    second.append(UTF_8.encode("2"));
    RecordAppender third = bob.recordAppender("/records", nextToken());
    assertFenced(() -> second.append(UTF_8.encode("late")));
    third.append(UTF_8.encode("3"));
    assertThat(cluster.shell().run("cat", "/records").out()).isEqualTo("123");
  }

  @Test
  void smallFilesAndReplacementsCannotBypassTheToken() {
    Shell shell = cluster.shell();
    String old = Long.toString(nextToken());
    long token = nextToken();
    byte[] late = "late".getBytes(UTF_8);
    FileWriter buffered = alice.create("/small");
    buffered.write(ByteBuffer.wrap(late));
    bob.append("/small", token).close();
    assertFenced(buffered::close);

    shell.pipe("new".getBytes(UTF_8), "put", "-f", "--token=" + token, "-", "/small").mustBe(0);
    shell.pipe(late, "put", "-f", "--token", old, "-", "/small").mustBe(8);
    shell.pipe(late, "put", "-f", "-", "/small").mustBe(8);
    shell.pipe(late, "append", "--token", old, "-", "/small").mustBe(8);
    shell.pipe(late, "record", "-", "/small").mustBe(8);
    shell.pipe(late, "write", "--offset", "0", "--token", old, "-", "/small").mustBe(8);
    shell.run("truncate", "-s", "0", "/small").mustBe(8);
    assertFenced(() -> {
      try (BulkWriter bulk = alice.bulkWriter()) {
        LeaseFs.join(
            bulk.put(
                "/small", ByteBuffer.wrap(late), CreateOptions.DEFAULT, true, Optional.empty()));
      }
    });
    shell.pipe(late, "append", "--create", "--token", old, "-", "/other").mustBe(0);
    assertFenced(() -> alice.rename("/other", "/small", true));
    shell.pipe("er".getBytes(UTF_8), "record", "--token=" + token, "-", "/small").mustBe(0);
    assertThat(shell.run("cat", "/small").out()).isEqualTo("newer");
  }

  @Test
  void openChannelOfAFormerHolderCanNeitherOverwriteNorTruncate() throws IOException {
    alice.touch("/edited", CreateOptions.DEFAULT, 0);
    try (LeaseFsChannel old = alice.newByteChannel("/edited", nextToken())) {
      old.write(UTF_8.encode("kept"));
      bob.append("/edited", nextToken());
      assertThatThrownBy(() -> old.position(0).write(UTF_8.encode("late")))
          .hasMessageContaining("token");
      assertThatThrownBy(() -> old.truncate(1)).hasMessageContaining("token");
    }
    assertThat(cluster.shell().run("cat", "/edited").out()).isEqualTo("kept");
  }

  @Test
  @Tag("slow")
  void interruptedCommandsResign() {
    Shell shell = cluster.shell();
    alice.locks().acquire("shell").close();
    assertThat(shell.run("elect", "shell", "me", "--deadline", "3s").mustBe(6).out())
        .startsWith("leader me  token ");
    shell
        .run("lock", "run", "shell", "--wait", "0", "--deadline", "1s", "--", "sleep", "600")
        .mustBe(6);
    assertThat(shell.run("elect", "shell", "--observe", "--deadline", "2s").mustBe(6).out())
        .isEqualTo("no leader\n");
  }
}
