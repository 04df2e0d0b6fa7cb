package io.leasefs.simulator.mirror;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;

import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.SimulatedWorld;
import io.leasefs.simulator.world.Sites;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Kills, pauses and cuts off the mirror's processes, most often while they send a round. */
final class MirrorFaults {
  /** The longest faults outlast this, so that a mirror gives up on requests that arrive later. */
  private static final long CLIENT_TIMEOUT_NANOS = 20 * MirrorPlan.SECOND;

  private static final String CORRUPT = "CORRUPT_CHUNK";
  private static final int MAX_CORRUPTED = 6;

  private enum Kind {
    KILL_MIRROR,
    FREEZE_MIRROR,
    SUSPEND_MIRROR,
    /** Its messages to one server arrive late, perhaps after another mirror has taken over. */
    CLOG_MIRROR,
    CUT_OFF_SITE,
    /** The same, and the site's writers get no answers until its lease has run out. */
    LOSE_ANSWERS
  }

  private final EventLoop loop;
  private final Sites sites;
  private final List<SimulatedWorld> worlds;
  private final List<MirrorProcess> processes;
  private final Writers writers;
  private final Random random;
  private final long ttlNanos;
  private final List<String> injected = new ArrayList<>();
  private final Set<Runnable> reverts = new LinkedHashSet<>();
  private int maxFaults;

  MirrorFaults(
      EventLoop loop, Sites sites, List<MirrorProcess> processes, Writers writers, Random random) {
    this.loop = loop;
    this.sites = sites;
    this.worlds = sites.both();
    this.processes = processes;
    this.writers = writers;
    this.random = random;
    this.ttlNanos = worlds.getFirst().terms().ttlNanos();
  }

  void begin(int limit) {
    maxFaults = limit;
    processes.forEach(process -> process.onRoundStart(() -> roundStarts(process)));
    injectLater();
  }

  /** Now and then corrupts all replicas of a chunk, at either side. */
  void beginCorruption(Losses losses, List<MirroredDirectory> sides) {
    loop.post(
        random.nextLong(8 * ttlNanos),
        "mirror fault",
        () -> {
          if (injected.size() < maxFaults
              && Collections.frequency(injected, CORRUPT) < MAX_CORRUPTED) {
            if (losses.corrupt(pick(random, sides))) {
              injected.add(CORRUPT);
            }
            beginCorruption(losses, sides);
          }
        });
  }

  void heal() {
    maxFaults = 0;
    List.copyOf(reverts).forEach(this::revert);
  }

  List<String> injected() {
    return injected;
  }

  private void roundStarts(MirrorProcess process) {
    if (random.nextInt(4) == 0) {
      long roundTrip =
          worlds.stream()
              .map(SimulatedWorld::swarm)
              .mapToLong(swarm -> swarm.wireNanos() + swarm.slowLogNanos())
              .sum();
      loop.post(random.nextLong(30 * roundTrip), "mirror fault", () -> inject(process));
    }
  }

  private void injectLater() {
    if (injected.size() < maxFaults) {
      loop.post(
          random.nextLong(10 * ttlNanos),
          "mirror fault",
          () -> {
            inject(pick(random, processes));
            injectLater();
          });
    }
  }

  private void inject(MirrorProcess process) {
    if (injected.size() >= maxFaults) {
      return;
    }
    Kind kind = random.nextInt(4) == 0 ? Kind.KILL_MIRROR : pick(random, List.of(Kind.values()));
    Host host = process.host;
    SimulatedWorld site = pick(random, worlds);
    injected.add(kind.name());
    loop.note("MIRROR FAULT " + kind + " " + host);
    switch (kind) {
      case KILL_MIRROR -> process.kill();
      case FREEZE_MIRROR -> forAWhile(host::freeze, host::thaw);
      case SUSPEND_MIRROR -> forAWhile(host::suspend, host::thaw);
      case CLOG_MIRROR -> clog(process, site);
      case CUT_OFF_SITE -> forAWhile(() -> sites.cutOff(site), () -> sites.reconnect(site));
      case LOSE_ANSWERS -> writers.hostIn(site).ifPresent(user -> loseAnswers(site, user));
    }
  }

  /** The writers then repeat requests that were applied while the lease was valid. */
  private void loseAnswers(SimulatedWorld site, Host user) {
    long nanos = random.nextLong(4 * ttlNanos, 7 * ttlNanos);
    List<Host> servers = site.hosts();
    during(nanos + 2 * ttlNanos, () -> sites.cutOff(site), () -> sites.reconnect(site));
    during(
        nanos,
        () -> servers.forEach(server -> site.network().clog(server, user)),
        () -> servers.forEach(server -> site.network().unclog(server, user, false)));
  }

  private void clog(MirrorProcess process, SimulatedWorld site) {
    Host server = random.nextBoolean() ? site.masters().leader() : pick(random, site.hosts());
    forAWhile(
        () -> site.network().clog(process.host, server),
        () -> site.network().unclog(process.host, server, random.nextBoolean()));
  }

  private void forAWhile(Runnable fault, Runnable undo) {
    long nanos = random.nextLong(random.nextInt(3) == 0 ? 8 * ttlNanos : 2 * ttlNanos);
    during(nanos > 7 * ttlNanos ? nanos + CLIENT_TIMEOUT_NANOS : nanos, fault, undo);
  }

  private void during(long nanos, Runnable fault, Runnable undo) {
    fault.run();
    reverts.add(undo);
    loop.post(nanos, "undo", () -> revert(undo));
  }

  private void revert(Runnable undo) {
    if (reverts.remove(undo)) {
      undo.run();
    }
  }
}
