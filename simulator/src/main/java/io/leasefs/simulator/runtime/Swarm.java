package io.leasefs.simulator.runtime;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.Durability;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;

/**
 * The parameters that a seed draws: sizes, lease terms, and the kinds and rates of faults.
 *
 * <p>Half of the seeds are <em>wide</em>: 3 to 7 chunkservers, 2 to 8 clients, 2 to 4 files with
 * concurrent writers, and sometimes records of up to 128 KiB so that chunks fill up. They enable
 * each fault in {@link #OF_WIDE_SEEDS} with probability 2/5: clock faults, task pauses, clogged
 * links and journal corruption. The other seeds have 3 to 5 chunkservers and 2 to 4 clients.
 *
 * @param chunkServers the number of chunkservers
 * @param clients the number of clients
 * @param replication the files' replication factor
 * @param durability the files' durability policy
 * @param ttlNanos T, the TTL of server sessions
 * @param clientTtlNanos the TTL of client sessions
 * @param loadNanos how long clients work under faults
 * @param faults the enabled kinds of faults
 * @param everyNanos the average time between two faults
 * @param loss the probability that a call's message is lost
 * @param doubling the probability that a call is duplicated
 * @param wireNanos the maximum normal delay between two hosts
 * @param slowLogNanos the longest commit latency of the master's log
 * @param maxRecordBytes the largest record
 * @param writesOn whether writers continue in a new chunk while a primary is unresponsive
 * @param clocksInBound whether clock drift is within the lease terms; otherwise only writes are
 *     safe
 * @param powerCuts how many chunkservers may lose power. If files are not synced, they lose it in
 *     turn, so that each chunk always has a member that has not
 * @param scrubs whether chunkservers scrub continuously
 * @param files the number of files with several writers; 0 means one shared file, and a private
 *     file for every second client
 * @param readsOneIn a client reads in one of this many turns
 * @param lingers whether a stream's messages may still arrive after its client side breaks
 * @param clocksOpposed whether masters' clocks are as fast as the terms allow, and all others as
 *     slow
 * @param heartbeatNanos h, the heartbeat interval
 * @param driftPpm rho, the drift bound that servers are configured with, in parts per million
 */
public record Swarm(
    int chunkServers,
    int clients,
    int replication,
    Durability durability,
    long ttlNanos,
    long clientTtlNanos,
    long loadNanos,
    Set<Fault> faults,
    long everyNanos,
    double loss,
    double doubling,
    long wireNanos,
    long slowLogNanos,
    int maxRecordBytes,
    boolean writesOn,
    boolean clocksInBound,
    int powerCuts,
    boolean scrubs,
    int files,
    int readsOneIn,
    boolean lingers,
    boolean clocksOpposed,
    long heartbeatNanos,
    long driftPpm) {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  /** A kind of fault. */
  public enum Fault {
    /** A chunkserver's process is killed, and starts again later. */
    KILL_CHUNKSERVER,
    /** A chunkserver's machine loses power. */
    POWER_CUT,
    /**
     * All chunkserver machines lose power at once. Only used with synced files, and in a blackout
     * run.
     */
    POWER_OUT,
    /** A chunkserver dies in the middle of a task, at a disk operation. */
    DIE_AT_DISK,
    KILL_MASTER,
    KILL_CLIENT,
    /** A machine freezes for a while. */
    FREEZE,
    /** The link between two hosts drops all messages, in one or both directions. */
    CUT,
    /** One host is cut off from all others. */
    ISOLATE,
    /** All streams between two hosts break. */
    RESET,
    /** One direction between two hosts is slow. */
    SLOW,
    /** The leader steps down, and a leader is elected in a later term. */
    STEP_DOWN,
    /** A disk stalls for a while, or hangs until its server restarts. */
    DISK_STALL,
    /** An operator drains a chunkserver for a while, and adds, drains and removes a disk. */
    DRAIN,
    /** A disk's fsyncs fail. */
    FSYNC_ERROR,
    /** A disk is full for a while. */
    DISK_FULL,
    /** One bit of a chunk's content flips, or its sector becomes unreadable. */
    BIT_FLIP,
    /** A disk acknowledges a write to a chunk's content but drops it. */
    LOST_WRITE,
    /** A machine restarts with an empty disk. */
    WIPE,
    /** A machine restarts with an old disk image, repeatedly until the image is accepted. */
    ROLL_BACK,
    /** A machine's wall clock jumps forwards or back by up to a day. */
    WALL_STEP,
    /** A machine is suspended: it freezes, and its monotonic clock stops. */
    SUSPEND,
    /** A process pauses briefly, several times in a row. */
    GC_PAUSE,
    /** A task is paused while the other threads of its process continue. */
    PAUSE_INSIDE,
    /** One direction between two hosts holds all messages, and then delivers them at once. */
    CLOG,
    /** One bit of a chunk's journal flips. */
    JOURNAL_ROT,
    /** The servers are partitioned into two groups. Clients reach both. */
    SPLIT,
    /** A grant is delayed, along with all later messages from its master to its server. */
    GRANT_HELD,
    /** A client's stream breaks directly after a frame, which arrives late. */
    FRAME_LATE,
    /**
     * A fault directly after the master proposes a reconfiguration step or the end of a session: an
     * affected server dies, freezes, is partitioned or reconnects, or the master steps down.
     */
    AT_DECISION,
    /** All chunkservers of a rack are killed or frozen, often until repair has begun. */
    RACK_OUTAGE,
    /** A chunkserver shuts down in order, and starts again later. */
    CLEAN_STOP,
    /** The chunkservers apply a client's writes, but none of their answers reaches it. */
    ANSWERS_LOST
  }

  /** The faults that every seed may draw. The others occur only in some seeds. */
  private static final Set<Fault> EVERYWHERE = EnumSet.range(Fault.KILL_CHUNKSERVER, Fault.DRAIN);

  private static final Set<Fault> OF_DISKS = EnumSet.range(Fault.FSYNC_ERROR, Fault.ROLL_BACK);

  private static final Set<Fault> OF_WIDE_SEEDS = EnumSet.range(Fault.WALL_STEP, Fault.SPLIT);

  /** Faults that lose acknowledged data on a server, whatever the files' durability policy. */
  private static final Set<Fault> LOSING =
      EnumSet.of(
          Fault.FSYNC_ERROR, Fault.LOST_WRITE, Fault.WIPE, Fault.ROLL_BACK, Fault.JOURNAL_ROT);

  /** The parameters of a run that injects its own faults, if any, and has a fixed load. */
  public static Swarm withoutRandomFaults(
      int chunkServers,
      int clients,
      int replication,
      Durability durability,
      long ttlNanos,
      long clientTtlNanos,
      long wireNanos,
      boolean writesOn) {
    return new Swarm(
        chunkServers,
        clients,
        replication,
        durability,
        ttlNanos,
        clientTtlNanos,
        /* loadNanos= */ 0,
        /* faults= */ Set.of(),
        /* everyNanos= */ 0,
        /* loss= */ 0,
        /* doubling= */ 0,
        wireNanos,
        /* slowLogNanos= */ 2 * MILLI,
        /* maxRecordBytes= */ 0,
        writesOn,
        /* clocksInBound= */ true,
        /* powerCuts= */ 0,
        /* scrubs= */ false,
        /* files= */ 0,
        /* readsOneIn= */ 15,
        /* lingers= */ false,
        /* clocksOpposed= */ false,
        /* heartbeatNanos= */ ttlNanos / 10,
        LeaseTerms.ofTtl(ttlNanos).driftPpm());
  }

  /** Returns the lease terms that servers are configured with. */
  public LeaseTerms terms() {
    LeaseTerms usual = LeaseTerms.ofTtl(ttlNanos);
    return new LeaseTerms(
        ttlNanos,
        heartbeatNanos,
        Math.min(usual.rpcTimeoutNanos(), maxHeartbeatNanos(usual) - heartbeatNanos),
        driftPpm,
        usual.readingErrorNanos(),
        usual.guardNanos(),
        usual.stallNanos());
  }

  /** Returns E2's upper bound on the sum of h and the heartbeat timeout. */
  private static long maxHeartbeatNanos(LeaseTerms terms) {
    return (terms.ttlNanos() - terms.guardNanos()) / 3;
  }

  /**
   * Draws all parameters. Each group has its own random source, so that changing one group does not
   * affect a seed's other draws.
   *
   * @param diskRandom draws the disk faults
   * @param wideRandom draws whether the seed is wide, and its larger sizes and additional faults
   * @param rareRandom draws opposed clocks, delayed grants, late frames, and whether several
   *     servers lose power with unsynced files (never with disks that lose data, which would be a
   *     double fault)
   * @param terms draws {@link Fault#AT_DECISION}, and unusual h and rho in half of the seeds
   */
  public static Swarm draw(
      Random random, Random diskRandom, Random wideRandom, Random rareRandom, Random terms) {
    Durability durability = random.nextBoolean() ? Durability.REPLICATED : Durability.SYNCED;
    Set<Fault> faults = EnumSet.noneOf(Fault.class);
    for (Fault fault : EVERYWHERE) {
      if (random.nextInt(5) < 2) {
        faults.add(fault);
      }
    }
    if (durability == Durability.REPLICATED) {
      faults.remove(Fault.POWER_OUT);
    }
    if (faults.isEmpty()) {
      faults.add(Fault.KILL_CHUNKSERVER);
    }
    if (diskRandom.nextBoolean()) {
      for (Fault fault : OF_DISKS) {
        if (diskRandom.nextInt(5) < 2) {
          faults.add(fault);
        }
      }
    }
    boolean wide = wideRandom.nextBoolean();
    if (wide) {
      for (Fault fault : OF_WIDE_SEEDS) {
        if (wideRandom.nextInt(5) < 2) {
          faults.add(fault);
        }
      }
    }
    boolean turns =
        durability == Durability.REPLICATED
            && faults.stream().noneMatch(LOSING::contains)
            && rareRandom.nextInt(3) > 0;
    boolean opposed = rareRandom.nextInt(6) == 0;
    if (rareRandom.nextInt(4) == 0) {
      faults.add(Fault.GRANT_HELD);
    }
    if (rareRandom.nextInt(4) == 0) {
      faults.add(Fault.FRAME_LATE);
    }
    int narrowServers = 3 + random.nextInt(3);
    int chunkServers = wide ? 3 + wideRandom.nextInt(5) : narrowServers;
    if (turns) {
      faults.add(Fault.POWER_CUT);
    }
    long ttl = (random.nextBoolean() ? 1 : 1 + random.nextInt(3)) * SECOND;
    LeaseTerms usual = LeaseTerms.ofTtl(ttl);
    long heartbeat = usual.heartbeatNanos();
    long drift = usual.driftPpm();
    if (terms.nextBoolean()) {
      heartbeat =
          ttl / 30 + (long) (terms.nextDouble() * (maxHeartbeatNanos(usual) - ttl / 30 - ttl / 20));
      drift = new long[] {1_000, drift, 30_000, 80_000}[terms.nextInt(4)];
    }
    if (terms.nextInt(3) == 0) {
      faults.add(Fault.AT_DECISION);
    }
    if (opposed) {
      drift = terms.nextBoolean() ? 30_000 : 80_000; // exceeds the guard time
    }
    int narrowClients = 2 + random.nextInt(3);
    int clients = wide ? 2 + wideRandom.nextInt(7) : narrowClients;
    int replication = random.nextInt(4) == 0 ? 2 : 3;
    long clientTtl = clientTtl(random.nextBoolean() ? 15 * SECOND : 5 * SECOND, terms);
    long load = 4 * ttl + random.nextInt(4_000) * MILLI;
    long every = (80 + random.nextInt(1_000)) * MILLI;
    double loss = random.nextBoolean() ? 0 : random.nextDouble() * 0.05;
    double doubling = random.nextBoolean() ? 0 : random.nextDouble() * 0.05;
    long wire = random.nextInt(3) > 0 ? MILLI / 2 : (1 + random.nextInt(60)) * MILLI;
    long slowLog = random.nextInt(5) == 0 ? 100 * MILLI : 2 * MILLI;
    int records = recordBytes(random.nextInt(4) == 0 ? 1 << 16 : 1 << 12, wide, wideRandom, terms);
    boolean writesOn = random.nextBoolean();
    boolean clocksInBound = random.nextInt(8) > 0;
    if (!clocksInBound) {
      // With unbounded clock drift, partitions make two servers hold a chunk's lease at once. That
      // must be safe, and can only be checked if it happens.
      faults.add(Fault.SPLIT);
      opposed = rareRandom.nextBoolean();
    }
    return new Swarm(
        chunkServers,
        clients,
        replication,
        durability,
        ttl,
        clientTtl,
        load,
        faults,
        every,
        loss,
        doubling,
        wire,
        slowLog,
        records,
        writesOn,
        clocksInBound,
        durability == Durability.SYNCED || turns ? chunkServers : 1,
        faults.contains(Fault.BIT_FLIP) || faults.contains(Fault.LOST_WRITE),
        wide ? 2 + wideRandom.nextInt(3) : 0,
        wide && wideRandom.nextBoolean() ? 3 : 15,
        wide && wideRandom.nextBoolean(),
        opposed,
        heartbeat,
        drift);
  }

  /** Draws the maximum record size. Large records fill chunks. */
  private static int recordBytes(int narrow, boolean wide, Random wideRandom, Random terms) {
    boolean large = wide && wideRandom.nextInt(4) == 0;
    return large || terms.nextInt(5) == 0 ? 1 << 17 : narrow;
  }

  /** Draws the client TTL, sometimes so short that a briefly frozen client loses its session. */
  private static long clientTtl(long usual, Random terms) {
    return terms.nextInt(4) == 0 ? 2 * SECOND : usual;
  }

  /**
   * Returns whether a server may lose acknowledged data. It is always the same server, or several
   * in turn, because a chunk may have only two members and one must keep the data.
   */
  public boolean losesAcknowledged() {
    return faults.stream().anyMatch(LOSING::contains)
        || (durability != Durability.SYNCED && faults.contains(Fault.POWER_CUT));
  }

  /** Returns whether several servers lose power, and with it acknowledged data. */
  public boolean cutsInTurn() {
    return durability == Durability.REPLICATED && powerCuts > 1;
  }
}
