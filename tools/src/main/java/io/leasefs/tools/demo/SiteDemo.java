package io.leasefs.tools.demo;

import com.google.common.collect.Comparators;
import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.mirror.tree.ClientFiles;
import io.leasefs.tools.evidence.Checks;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Cuts a source off from its standby while a client writes to it, and promotes the standby at once.
 * The site lease must stop the writer before the promotion ends.
 */
public final class SiteDemo {
  /** The number of chunkservers at each site. */
  public static final int CHUNK_SERVERS = 3;

  private static final FilePath DIRECTORY = new FilePath("/data");
  private static final String LOG = "/log";
  private static final Duration MIN_MAX_LAG = Duration.ofSeconds(20);
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int MIN_ROUNDS = 3;

  private final DemoStage stage;
  private final LeaseFs clientA;
  private final LeaseFs clientB;
  private final Site siteA;
  private final Site siteB;
  private final MirrorOptions options;
  private final Checks checks = new Checks();
  private volatile Optional<String> keptSnapshot = Optional.empty();

  public SiteDemo(DemoStage a, DemoStage b) {
    stage = a;
    clientA = a.connect();
    clientB = b.connect();
    // The mirror needs clients of its own, because a standby lets those write.
    siteA = new Site("A:" + DIRECTORY, ClientFiles.of(a.connect()), DIRECTORY);
    siteB = new Site("B:" + DIRECTORY, ClientFiles.of(b.connect()), DIRECTORY);
    options =
        MirrorOptions.DEFAULT
            .withInterval(Duration.ofSeconds(1))
            .withMaxLag(Comparators.max(MIN_MAX_LAG, Duration.ofNanos(3 * a.terms().ttlNanos())));
  }

  public DemoResult run() throws IOException, InterruptedException {
    clientA.mkdir(DIRECTORY.text());
    long promotedNanos;
    List<Long> acknowledged;
    try (SiteWriter writer = SiteWriter.start(clientA, DIRECTORY + LOG)) {
      var refusal =
          writer.failure().thenAccept(e -> stage.say("The writer at A stops: " + e.getMessage()));
      mirrorAndCutOff();
      checks.speed(!refusal.isDone(), "the writer stopped before A was cut off");
      promotedNanos = promote();
      checks.safety(!acceptsWrites(clientA), "A accepts a write after the promotion");
      checks.safety(acceptsWrites(clientB), "B refuses writes after its promotion");
      checks.speed(ends(refusal, PATIENCE), "the writer at A got no error");
      acknowledged = writer.acknowledgedNanos();
    }
    int copied = SiteWriter.count(clientB, DIRECTORY + LOG);
    stage.say("B has " + copied + " of the " + acknowledged.size() + " acknowledged records.");
    mirrorBack(acknowledged.size(), copied);
    return result(acknowledged, copied, promotedNanos);
  }

  private void mirrorAndCutOff() throws InterruptedException {
    stage.say(
        "A client appends to %s%s. Mirroring to %s with a maximum lag of %d s."
            .formatted(siteA, LOG, siteB, options.maxLag().orElseThrow().toSeconds()));
    Mirror mirror = newMirror();
    CompletableFuture<Void> service = mirror.run(siteA, siteB);
    try {
      long deadline = System.nanoTime() + PATIENCE.toNanos();
      while (!ends(service, Duration.ofMillis(200)) && !isLeaseInForce()) {
        if (System.nanoTime() - deadline > 0) {
          throw timedOut("starting the site lease");
        }
      }
      checks.safety(!acceptsWrites(clientB), "the standby accepts a write");
    } finally {
      mirror.stop();
    }
    await(service, "stopping the mirror");
    stage.say("Cut A off by stopping the mirror, the only link between the sites. A runs on.");
  }

  private boolean isLeaseInForce() {
    return LeaseFs.join(siteB.status())
        .map(MirrorApi.Status::state)
        .filter(state -> state.leaseNanos() > 0)
        .flatMap(MirrorApi.State::lastRound)
        .filter(round -> round.number() >= MIN_ROUNDS)
        .isPresent();
  }

  /** Shows the lease as each side sees it, and returns when the promotion ended. */
  private long promote() throws InterruptedException {
    stage.say("Promoting B, which cannot tell whether A is dead.");
    CompletableFuture<Long> promotion =
        newMirror().promote(siteB).thenApply(_ -> System.nanoTime());
    long deadline = System.nanoTime() + PATIENCE.plus(options.maxLag().orElseThrow()).toNanos();
    do {
      if (System.nanoTime() - deadline > 0) {
        throw timedOut("the promotion");
      }
      MirrorApi.Status a = LeaseFs.join(siteA.status()).orElseThrow();
      MirrorApi.Status b = LeaseFs.join(siteB.status()).orElseThrow();
      stage.say(
          "  A is %s; B waits for %s."
              .formatted(
                  a.writable()
                      ? "writable for " + DurationText.approximate(a.remainingNanos())
                      : "read-only",
                  DurationText.approximate(b.remainingNanos())));
    } while (!ends(promotion, options.maxLag().orElseThrow().dividedBy(7)));
    stage.say("B is the source now.");
    return promotion.join();
  }

  private void mirrorBack(int acknowledged, int copied) throws IOException, InterruptedException {
    stage.say("Connecting the sites again, which makes A the standby.");
    await(newMirror().runOnce(siteA, siteB), "mirroring back");
    checks.safety(
        SiteWriter.count(clientA, DIRECTORY + LOG) == copied, "A differs from B after a round");
    String kept =
        keptSnapshot.map(name -> SnapshotApi.path(DIRECTORY, name)).orElse(DIRECTORY) + LOG;
    int saved = SiteWriter.count(clientA, kept);
    checks.safety(saved >= acknowledged, "A has not kept the records that B lacks");
    stage.say("A has kept " + saved + " records in " + kept + ".");
  }

  private Mirror newMirror() {
    return new Mirror(
        options,
        event -> {
          if (event instanceof MirrorEvent.RoundCompleted round) {
            stage.say("  Round " + round.number() + " has reached " + round.standby() + ".");
          } else if (event instanceof MirrorEvent.Retrying retry) {
            stage.say("  The mirror tries again: " + retry.failure().getMessage());
          } else if (event instanceof MirrorEvent.Kept kept) {
            keptSnapshot = Optional.of(kept.snapshot());
          }
        });
  }

  private static boolean acceptsWrites(LeaseFs client) {
    return Tolerated.run(() -> client.mkdirs(DIRECTORY + "/probe"), ErrorCode.PERMISSION);
  }

  /** Whether the work ends in this time. Throws if it has failed. */
  private static boolean ends(CompletableFuture<?> work, Duration limit)
      throws InterruptedException {
    try {
      work.get(limit.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException _) {
      return false;
    } catch (ExecutionException e) {
      throw new CompletionException(e);
    }
  }

  private static void await(CompletableFuture<?> work, String what) throws InterruptedException {
    if (!ends(work, PATIENCE)) {
      throw timedOut(what);
    }
  }

  private static LeaseFsException timedOut(String what) {
    return new LeaseFsException(ErrorCode.TIMED_OUT, what + " took too long");
  }

  private DemoResult result(List<Long> acknowledged, int copied, long promotedNanos) {
    long late = acknowledged.stream().filter(nanos -> nanos - promotedNanos >= 0).count();
    List<Long> missing = acknowledged.stream().skip(copied).toList();
    long missingMillis =
        missing.isEmpty() ? 0 : (missing.getLast() - missing.getFirst()) / 1_000_000;
    long limitMillis = options.maxLag().orElseThrow().toMillis();
    checks.safety(copied > 0, "B has no records, or wrong ones");
    checks.safety(late == 0, "A acknowledged " + late + " records after the promotion");
    checks.safety(missingMillis <= limitMillis, "B lacks more work than the maximum lag");
    return new DemoResult(
        "records acknowledged %d   after the promotion %d   work not at B %d ms (limit %d ms)"
            .formatted(acknowledged.size(), late, missingMillis, limitMillis),
        Json.object(
            "acknowledged", acknowledged.size(),
            "copied", copied,
            "acknowledgedAfterPromotion", late,
            "missingMillis", missingMillis,
            "maxLagMillis", limitMillis),
        checks.failures());
  }
}
