package io.leasefs.tools.torture.run;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.RaftLinks;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.torture.Frontend;
import io.leasefs.tools.torture.Rounds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Injects faults into a mini-cluster's servers. A seed determines their kinds, targets, times and
 * durations. At most {@link #AT_ONCE} chunkservers, one master, one mount and the S3 gateway are
 * faulty at a time. The kinds are injected in shuffled rounds. Not thread-safe.
 */
final class FaultInjector {
  /** A kind of fault. */
  enum Kind {
    /** SIGKILL, with a restart later. */
    KILL,
    /** SIGSTOP, SIGCONT later. */
    FREEZE,
    /** Drops messages from, to, or both from and to the master, one peer or all clients. */
    CUT,
    /** Delays such messages by up to the lease TTL. */
    DELAY,
    /** Every write and fsync takes longer. */
    SLOW_DISK,
    /** Writes fail with no space left. */
    FULL_DISK,
    /** Calls to one of a server's disks do not return. */
    HANG_DISK,
    /** A few sectors of data files cannot be read. */
    BAD_SECTORS,
    /** SIGKILL of all servers of the smaller rack, with a restart later. */
    RACK_OUTAGE,
    /** SIGKILL of a master, with a restart later. */
    MASTER_KILL,
    /** SIGSTOP of a master, SIGCONT later. */
    MASTER_FREEZE,
    /** A master is cut off from the other masters. */
    MASTER_CUT,
    /** SIGKILL of a mount, which is mounted again later. */
    MOUNT_KILL,
    /** SIGSTOP of a mount, SIGCONT later. */
    MOUNT_FREEZE,
    /** SIGKILL of the S3 gateway, with a restart later. */
    S3_KILL,
    /** SIGSTOP of the S3 gateway, SIGCONT later. */
    S3_FREEZE,
    /** Clock drift throughout the run; see {@link WrongClocks}. */
    WRONG_CLOCKS;

    boolean kills() {
      return this == KILL
          || this == RACK_OUTAGE
          || this == MASTER_KILL
          || this == MOUNT_KILL
          || this == S3_KILL;
    }

    boolean isOfMaster() {
      return this == MASTER_KILL || this == MASTER_FREEZE || this == MASTER_CUT;
    }

    boolean isOfMount() {
      return this == MOUNT_KILL || this == MOUNT_FREEZE;
    }

    boolean isOfFrontend() {
      return isOfMount() || this == S3_KILL || this == S3_FREEZE;
    }

    /** Returns the name used on the command line. */
    String text() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** The {@link System#nanoTime} by which a server's process was certainly dead. */
  record Death(String server, long atNanos) {}

  static final List<String> SMALL_RACK = List.of("cs4", "cs5");

  private static final int AT_ONCE = 2;
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);

  /** How long an extended run waits, in lease TTLs, for the next kind of its first round. */
  private static final int MAX_EXTENSION_TTLS = 40;

  /** How often a server is asked to revert its faults when a restart would discard its samples. */
  private static final int MAX_HEAL_ATTEMPTS = 4;

  private static final long MILLION = 1_000_000;
  private static final long MAX_HANG_NANOS = 25_000 * MILLION;
  private static final long SLOW_START_NANOS = 5_000 * MILLION;
  private static final long POLL_NANOS = 20 * MILLION;

  private final MiniCluster cluster;
  private final RaftLinks links;
  private final List<Frontend> mounts;
  private final List<Frontend> gateways;
  private final LeaseTerms terms;
  private final Random random;
  private final Consumer<String> story;
  private final Healings healings;
  private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
  private final List<Death> deaths = new CopyOnWriteArrayList<>();
  private List<Kind> kinds;
  private Rounds<Kind> rounds;
  private int healAttempts = 1;
  private long lastFaultNanos = System.nanoTime();

  /** {@code story} receives a line for each fault, from any thread. */
  FaultInjector(
      MiniCluster cluster,
      RaftLinks links,
      List<Frontend> mounts,
      List<Frontend> gateways,
      LeaseTerms terms,
      Set<Kind> kinds,
      long seed,
      Consumer<String> story) {
    this.cluster = cluster;
    this.links = links;
    this.mounts = mounts;
    this.gateways = gateways;
    this.terms = terms;
    this.kinds = kinds.stream().filter(kind -> kind != Kind.WRONG_CLOCKS).sorted().toList();
    this.random = new Random(seed);
    this.rounds = new Rounds<>(this.kinds, random);
    this.story = story;
    this.healings = new Healings(story);
    this.kinds.forEach(kind -> counts.put(kind, 0));
  }

  /**
   * Injects faults until the given time and the end of the first round, or until a server fails to
   * restart. Then reverts all faults that it can.
   */
  void run(long endNanos) throws InterruptedException {
    try {
      injectUntil(endNanos);
      healings.finish();
    } finally {
      healings.cancel();
    }
  }

  /** No fault begins while another is being reverted, such as during a restart. */
  private void injectUntil(long endNanos) throws InterruptedException {
    long nextFault = kinds.isEmpty() ? endNanos : System.nanoTime();
    while (true) {
      long now = System.nanoTime();
      long extension =
          Math.max(0, lastFaultNanos - endNanos) + MAX_EXTENSION_TTLS * terms.ttlNanos();
      long untilNanos = rounds.hasEveryItemRun() ? endNanos : endNanos + extension;
      boolean due = nextFault - now <= 0 && !healings.hasRunFor(0);
      if (now - untilNanos >= 0 || !unhealed().isEmpty()) {
        return;
      } else if (due) {
        injectNext(now);
        nextFault = now + drawn(terms.ttlNanos() / 10, terms.ttlNanos());
      } else {
        TimeUnit.NANOSECONDS.sleep(POLL_NANOS);
      }
    }
  }

  /** Makes later calls of {@link #run} leave out the faults that kill a process. */
  void stopKilling() {
    kinds = kinds.stream().filter(kind -> !kind.kills()).toList();
    rounds = new Rounds<>(kinds, random);
    healAttempts = MAX_HEAL_ATTEMPTS;
  }

  private long drawn(long from, long to) {
    return from + (long) (random.nextDouble() * (to - from));
  }

  private void injectNext(long now) {
    List<ServerChild> healthy =
        cluster.chunkServers().stream().filter(c -> !healings.isFaulty(c.name())).toList();
    boolean tooMany = cluster.chunkServers().size() - healthy.size() >= AT_ONCE;
    boolean masterFaulty =
        cluster.masters().stream().map(ServerChild::name).anyMatch(healings::isFaulty);
    Optional<Kind> next =
        rounds.remaining().stream()
            .filter(kind ->
                kind.isOfFrontend()
                    ? frontendsOf(kind).stream().allMatch(Frontend::isServing)
                    : kind.isOfMaster() ? !masterFaulty : !tooMany)
            .filter(
                kind -> kind != Kind.RACK_OUTAGE || healthy.size() == cluster.chunkServers().size())
            .findFirst();
    if (next.isEmpty()) {
      return;
    }
    Kind kind = next.get();
    if (kind.isOfFrontend()) {
      injectIntoFrontend(kind, now);
      return;
    }
    boolean ofMaster = kind.isOfMaster();
    ServerChild victim = ofMaster ? chooseMaster() : healthy.get(random.nextInt(healthy.size()));
    String name = victim.name();
    long lasts = drawn(terms.heartbeatNanos(), 2 * terms.grantorValidityNanos());
    switch (kind) {
      case KILL -> {
        kill(victim);
        healings.schedule(now + lasts, List.of(name), () -> cluster.restart(victim));
        recordFault(kind, name, "");
      }
      case MASTER_KILL -> {
        kill(victim);
        long soon = drawn(0, terms.ttlNanos());
        healings.schedule(now + soon, List.of(name), cluster::startMaster);
        recordFault(kind, name, "");
      }
      case FREEZE, MASTER_FREEZE -> {
        victim.freeze();
        long frozenNanos = ofMaster ? drawn(0, terms.ttlNanos()) : lasts;
        healings.schedule(now + frozenNanos, List.of(name), victim::thaw);
        recordFault(kind, name, " for " + frozenNanos / MILLION + " ms");
      }
      case MASTER_CUT -> {
        links.isolate(victim);
        healings.schedule(now + lasts, List.of(name), () -> links.reconnect(victim));
        recordFault(kind, name, " for " + lasts / MILLION + " ms");
      }
      case CUT -> {
        String party = party(name);
        String direction = direction();
        inject(
            kind, name, List.of(party, direction), now + lasts, " from " + party + " " + direction);
      }
      case DELAY -> {
        String party = party(name);
        String direction = direction();
        // Log-uniform: 1 to 10 ms is as likely as 100 ms to 1 s.
        double maxMillis = (double) terms.ttlNanos() / MILLION;
        String millis = Long.toString((long) Math.pow(maxMillis, random.nextDouble()));
        String details = " from " + party + " " + direction + " by " + millis + " ms";
        inject(kind, name, List.of(party, millis, direction), now + lasts, details);
      }
      case SLOW_DISK -> {
        String delay = Long.toString(drawn(1, 100));
        inject(kind, name, List.of(delay), now + lasts, " by " + delay + " ms");
      }
      case HANG_DISK -> {
        // From the second on, some last until the server refuses calls to the disk.
        long hangs = counts.getOrDefault(kind, 0) == 0 ? lasts : drawn(0, MAX_HANG_NANOS);
        String directory = cluster.folder().resolve(name).toAbsolutePath().normalize().toString();
        inject(kind, name, List.of(directory), now + hangs, " for " + hangs / MILLION + " ms");
      }
      case RACK_OUTAGE -> killRack(now + lasts);
      case FULL_DISK, BAD_SECTORS -> inject(kind, name, List.of(), now + lasts, "");
      case MOUNT_KILL, MOUNT_FREEZE, S3_KILL, S3_FREEZE, WRONG_CLOCKS ->
          throw new IllegalStateException(kind + " is not injected into a running server");
    }
  }

  private void killRack(long restartAtNanos) {
    List<ServerChild> rack =
        SMALL_RACK.stream().map(name -> cluster.chunkServer(name).orElseThrow()).toList();
    rack.forEach(this::kill);
    healings.schedule(restartAtNanos, SMALL_RACK, () -> cluster.restartChunkServers(rack));
    recordFault(Kind.RACK_OUTAGE, SMALL_RACK.getFirst(), " and " + SMALL_RACK.getLast());
  }

  private List<Frontend> frontendsOf(Kind kind) {
    return kind.isOfMount() ? mounts : gateways;
  }

  /** The longest freezes outlast a mount's cache leases and, with the default TTL, its locks. */
  private void injectIntoFrontend(Kind kind, long now) {
    List<Frontend> candidates = frontendsOf(kind);
    Frontend victim = candidates.get(random.nextInt(candidates.size()));
    String name = victim.name();
    if (kind == Kind.MOUNT_KILL || kind == Kind.S3_KILL) {
      victim.kill();
      healings.schedule(now + drawn(0, terms.ttlNanos()), List.of(name), victim::restart);
      recordFault(kind, name, "");
    } else {
      long lasts = drawn(0, (kind.isOfMount() ? 4 : 2) * terms.grantorValidityNanos());
      victim.freeze();
      healings.schedule(now + lasts, List.of(name), victim::thaw);
      recordFault(kind, name, " for " + lasts / MILLION + " ms");
    }
  }

  /**
   * Records the fault if the server confirms it. It is healed in either case, because a request
   * that timed out may still take effect.
   */
  private void inject(
      Kind kind, String name, List<String> arguments, long healAtNanos, String details) {
    if (sendCommand(name, kind.text(), arguments)) {
      recordFault(kind, name, details);
    }
    healings.schedule(healAtNanos, List.of(name), () -> healFaults(name));
  }

  /** Prefers the leader, whose faults matter most. */
  private ServerChild chooseMaster() {
    List<ServerChild> masters = cluster.masters();
    if (masters.size() == 1) {
      return masters.getFirst();
    }
    return random.nextBoolean() ? cluster.leader() : masters.get(random.nextInt(masters.size()));
  }

  private void recordFault(Kind kind, String server, String more) {
    lastFaultNanos = System.nanoTime();
    counts.merge(kind, 1, Integer::sum);
    var _ = rounds.done(kind);
    story.accept(kind.text() + " " + server + more);
  }

  private void kill(ServerChild victim) {
    victim.kill();
    deaths.add(new Death(victim.name(), System.nanoTime()));
  }

  private String direction() {
    return List.of("in", "out", "both").get(random.nextInt(3));
  }

  private String party(String name) {
    List<String> parties = new ArrayList<>(List.of("master", "clients"));
    cluster.chunkServers().stream().map(ServerChild::name).forEach(parties::add);
    parties.remove(name);
    return parties.get(random.nextInt(parties.size()));
  }

  /**
   * Whether a process has been starting for so long that it probably lacks CPU time. Any thread.
   */
  boolean hasSlowStart() {
    return healings.hasRunFor(SLOW_START_NANOS)
        || Stream.concat(mounts.stream(), gateways.stream())
            .anyMatch(one -> one.startingNanos() > SLOW_START_NANOS);
  }

  private void healFaults(String name) {
    for (int attempt = 0; attempt < healAttempts; attempt++) {
      if (sendCommand(name, "heal", List.of())) {
        return;
      }
    }
    // If the command fails, a restart clears the faults.
    ServerChild server = cluster.chunkServer(name).orElseThrow();
    kill(server);
    cluster.restart(server);
  }

  /**
   * Sends a fault command and returns whether it succeeded. The master may be down and is not used.
   */
  private boolean sendCommand(String name, String command, List<String> arguments) {
    ServerChild server = cluster.chunkServer(name).orElseThrow();
    LeaseFsConfig config = cluster.clientConfig();
    try (LeaseFs client = LeaseFs.connect(config.withTimeout(COMMAND_TIMEOUT))) {
      List<String> _ = LeaseFs.join(client.chunkServer(server.address()).fault(command, arguments));
      return true;
    } catch (LeaseFsException e) {
      story.accept(name + " did not confirm the command '" + command + "': " + e.getMessage());
      return false;
    }
  }

  /** How often each chosen kind was injected, including those that never were. */
  Map<Kind, Integer> counts() {
    return Map.copyOf(counts);
  }

  /** Returns a line for each server that failed to restart. */
  List<String> unhealed() {
    return healings.failures();
  }

  List<Death> deaths() {
    return List.copyOf(deaths);
  }
}
