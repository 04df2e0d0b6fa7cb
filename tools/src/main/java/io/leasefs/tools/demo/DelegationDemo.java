package io.leasefs.tools.demo;

import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.lease.EventText;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.tools.evidence.Checks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Recalls a delegation from a holder that answers, and another from one that is frozen. */
public final class DelegationDemo {
  private static final String HOLDER_MAIN = "io.leasefs.tools.demo.DelegationHolderMain";
  private static final String RECALLED = "/recalled";
  private static final String FROZEN = "/frozen";
  private static final int ENTRIES = 20;

  /** For logging the expiry and answering, on a busy machine. */
  private static final long SLACK_NANOS = 2_000_000_000L;

  private final DemoStage stage;
  private final LeaseFs bob;
  private final Checks checks = new Checks();
  private long lastEvent;

  public DelegationDemo(DemoStage stage) {
    this.stage = stage;
    this.bob = stage.connect();
  }

  public DemoResult run() throws IOException, InterruptedException {
    bob.mkdir(RECALLED);
    bob.mkdir(FROZEN);
    try (HolderProcess alice = new HolderProcess(stage, HOLDER_MAIN)) {
      long recallNanos = recall(alice);
      return fence(alice, recallNanos);
    }
  }

  private long recall(HolderProcess alice) throws IOException {
    List<String> created = fill(alice, RECALLED);
    long startNanos = System.nanoTime();
    List<String> seen = names(RECALLED);
    long waitedNanos = System.nanoTime() - startNanos;
    stage.say(
        "Bob lists %s, and sees %s entries after %s."
            .formatted(RECALLED, seen.size(), DurationText.approximate(waitedNanos)));
    stage.say("Alice keeps the delegation until Bob creates an entry.");
    bob.mkdir(RECALLED + "/bob");
    narrate();
    checks.safety(seen.equals(created), "Bob did not see all of Alice's changes.");
    return waitedNanos;
  }

  private DemoResult fence(HolderProcess alice, long recallNanos)
      throws IOException, InterruptedException {
    List<String> synced = fill(alice, FROZEN);
    checks.safety(alice.ask("sync " + FROZEN).equals("OK"), "Alice could not sync her changes.");
    String created = alice.ask(FROZEN + "/late");
    alice.freeze();
    long frozenNanos = System.nanoTime();
    long promisedNanos = remainingNanos(FROZEN);
    checks.speed(
        created.equals("DELEGATED") && promisedNanos > 0,
        "Alice lost the delegation before she was frozen.");
    stage.say(
        "Alice syncs, creates one more entry, and is frozen with SIGSTOP before she sends it.");

    stage.say("Bob lists " + FROZEN + ". He must wait until Alice's session has expired.");
    List<String> seen = names(FROZEN);
    long waitedNanos = System.nanoTime() - frozenNanos;
    narrate();
    stage.say("Bob sees " + seen.size() + " entries.");
    checks.safety(waitedNanos >= promisedNanos, "Bob was answered before the delegation expired.");
    checks.safety(seen.containsAll(synced), "A change that Alice had synced is missing.");
    checks.speed(
        waitedNanos <= stage.terms().grantorValidityNanos() + SLACK_NANOS,
        "Bob waited longer than a lease lasts.");
    boolean sentInTime = seen.contains("late");
    checks.speed(!sentInTime, "Alice sent her last change before she was frozen.");

    alice.resume();
    String lateSync = alice.ask("sync " + FROZEN);
    stage.say("Alice resumes and syncs her last change. The result is " + lateSync + ".");
    checks.safety(
        sentInTime || lateSync.equals(ErrorCode.FENCED.name()),
        "Alice was not told that her change is lost.");
    checks.safety(names(FROZEN).equals(seen), "Alice's late change was not fenced.");
    return new DemoResult(
        "Bob waited %s for a flush, and %s for the frozen holder."
            .formatted(
                DurationText.approximate(recallNanos), DurationText.approximate(waitedNanos)),
        Json.object(
            "recallMillis",
            recallNanos / 1_000_000,
            "waitedMillis",
            waitedNanos / 1_000_000,
            "entries",
            seen.size(),
            "lateSync",
            lateSync),
        checks.failures());
  }

  /** Has Alice create entries, and returns their names in order. */
  private List<String> fill(HolderProcess alice, String directory) throws IOException {
    List<String> names = new ArrayList<>();
    int delegated = 0;
    for (int i = 0; i < ENTRIES; i++) {
      names.add(String.format("%02d", i));
      delegated += alice.ask(directory + "/" + names.getLast()).equals("DELEGATED") ? 1 : 0;
    }
    narrate();
    stage.say(
        "Alice creates %s entries in %s, %s of them without waiting for the master."
            .formatted(ENTRIES, directory, delegated));
    checks.speed(delegated > 0, "Alice did not get the delegation of " + directory + ".");
    return names;
  }

  private List<String> names(String directory) {
    return bob.list(directory, "", 2 * ENTRIES).stream()
        .map(status -> status.path().name())
        .toList();
  }

  private long remainingNanos(String directory) {
    return LeaseFs.join(bob.admin().clientLeases(ClientLease.Kind.DELEGATION, "")).stream()
        .filter(lease -> lease.name().equals(directory))
        .mapToLong(ClientLease::remainingNanos)
        .findFirst()
        .orElse(0);
  }

  private void narrate() {
    for (ClusterEvent event : LeaseFs.join(bob.admin().events(lastEvent, 1000, 0))) {
      lastEvent = event.number();
      if (event.kind().concernsClientLease()) {
        stage.say("  master: " + EventText.describe(event));
      }
    }
  }
}
