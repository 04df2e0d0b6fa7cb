package io.leasefs.tools.demo;

import io.leasefs.cli.output.Json;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.tools.evidence.Checks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Freezes a lock holder in another process past its TTL, and checks that it is fenced. */
public final class LockDemo {
  private static final String HOLDER_MAIN = "io.leasefs.tools.demo.LockHolderMain";
  private static final String LOCK = "ledger";
  private static final String FILE = "/ledger";

  private final DemoStage stage;
  private final Duration ttl;
  private final Checks checks = new Checks();

  public LockDemo(DemoStage stage) {
    this.stage = stage;
    this.ttl = Duration.ofNanos(stage.terms().ttlNanos());
  }

  public DemoResult run() throws IOException, InterruptedException {
    LeaseFs bob = stage.connect();
    var _ = bob.touch(FILE, CreateOptions.DEFAULT, System.currentTimeMillis());
    try (var alice = new HolderProcess(stage, HOLDER_MAIN, LOCK, FILE, ttl.toString())) {
      return play(alice, bob);
    }
  }

  private DemoResult play(HolderProcess alice, LeaseFs bob)
      throws IOException, InterruptedException {
    long firstToken = Long.parseLong(alice.reply());
    checks.safety(
        alice.ask("alice 1").equals("OK"), "Alice could not write while she held the lock.");
    stage.say("Alice holds the lock with token " + firstToken + " and appends to " + FILE + ".");
    alice.freeze();
    long frozenNanos = System.nanoTime();
    long promisedNanos = bob.locks().get(LOCK).map(LockStatus::remainingNanos).orElse(0L);
    checks.speed(promisedNanos > 0, "Alice lost the lock before she was frozen.");
    stage.say(
        "Alice is frozen with SIGSTOP. Bob waits for the lock, whose TTL is "
            + DurationText.approximate(ttl.toNanos())
            + ".");

    Optional<FencedLock> granted =
        bob.locks().tryAcquire(LOCK, LockOptions.DEFAULT, ttl.multipliedBy(2).plusSeconds(5));
    long waitedNanos = System.nanoTime() - frozenNanos;
    checks.speed(granted.isPresent(), "Alice's lock did not expire.");
    if (granted.isEmpty()) {
      return new DemoResult("Bob did not get the lock.", Map.of(), checks.failures());
    }
    long secondToken = granted.get().token();
    checks.safety(waitedNanos >= promisedNanos, "Bob got the lock before Alice's had expired.");
    checks.safety(secondToken > firstToken, "Bob's token is not larger than Alice's.");
    String lateWrite;
    try (RecordAppender file = bob.recordAppender(FILE, secondToken)) {
      var _ = file.append(StandardCharsets.UTF_8.encode("bob 1\n"));
      stage.say(
          "Alice's lock has expired. Bob holds it with token " + secondToken + " and appends.");
      alice.resume();
      lateWrite = alice.ask("alice 2");
      stage.say("Alice resumes and appends with her old token. The result is " + lateWrite + ".");
      var _ = file.append(StandardCharsets.UTF_8.encode("bob 2\n"));
    }
    checks.safety(lateWrite.equals(ErrorCode.FENCED.name()), "Alice's late write was not fenced.");
    alice.endInput();
    checks.safety(alice.reply().equals("false"), "Alice's client still reports the lock as held.");
    List<String> lines = readLines(bob);
    checks.safety(
        lines.equals(List.of("alice 1", "bob 1", "bob 2")), "The file has the wrong content.");
    return new DemoResult(
        "Bob waited "
            + DurationText.approximate(waitedNanos)
            + ". The file contains: "
            + String.join(", ", lines)
            + ".",
        Json.object(
            "firstToken", firstToken,
            "secondToken", secondToken,
            "waitedMillis", waitedNanos / 1_000_000,
            "lateWrite", lateWrite,
            "lines", lines),
        checks.failures());
  }

  private static List<String> readLines(LeaseFs client) throws IOException {
    try (InputStream in = client.newInputStream(FILE)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    }
  }
}
