package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Checks what a chunkserver would recover if its process or machine crashed now, by running the
 * restart code on a fork of its disk while the server continues. In a real run the other replicas
 * usually mask one server's data loss, whereas here every loss is visible. Each replica must
 * recover with
 *
 * <ul>
 *   <li>its promised version (I3);
 *   <li>everything that its core counts as stored or that was acknowledged while it was a member,
 *       or else be marked uncertain if its policy does not survive a power failure (I6);
 *   <li>no corruption, and content that matches its checksums;
 *   <li>the same committed state and content: deduplication table, history, fencing token, and dead
 *       and forgotten sessions (I10).
 * </ul>
 *
 * <p>Simulated chunks rarely live long enough for journal compaction, so one crash check in three
 * compacts all journals on the fork before the power failure. One in two cuts the power again
 * directly after the restart: everything recovered must be recovered again, whichever process wrote
 * it.
 */
public final class CrashCheck {
  /** One in this many crash checks without data loss adds a {@link SecondCrash}. */
  private static final int SECOND_START_ONE_IN = 32;

  private final EventLoop loop;
  private final Checks checks;
  private final LeaseTerms terms;
  private final Random random;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

  /**
   * @param random a separate random source, so that crash checks do not affect the run
   */
  public CrashCheck(EventLoop loop, Checks checks, Swarm swarm, Random random) {
    this.loop = loop;
    this.checks = checks;
    this.terms = swarm.terms();
    this.random = random;
  }

  /**
   * Simulates a crash and restart of a server on a fork of its disk.
   *
   * @param second whether to check the second data directory instead of the first
   * @param boot the boot id of its kernel
   */
  public void of(
      ServerId id, ChunkServer server, Host host, SimulatedDisk disk, boolean second, String boot) {
    if (disk.isDead()) {
      return;
    }
    boolean compacts = random.nextInt(3) == 0;
    boolean power = compacts || random.nextBoolean();
    long seed = random.nextLong();
    SimulatedDisk fork = disk.fork(seed);
    Disk data = second ? new SecondDisk(fork) : fork;
    String lastBoot = power ? boot + "-rehearsed" : boot;
    ChunkStore store;
    try {
      if (compacts) {
        compact(open(id, host, data, boot));
      }
      if (power) {
        fork.cutPower();
      }
      store = open(id, host, data, lastBoot);
      if (random.nextBoolean()) {
        lastBoot = boot + "-again";
        fork.cutPower();
        store = restartAgain(id, host, data, lastBoot, store);
        power = true;
      }
    } catch (IOException | LeaseFsException e) {
      loop.violated("START", host + " would not start again: " + e);
      return;
    }
    boolean lost = false;
    for (ChunkServer.Copy copy : ReplicaProbe.all(server)) {
      ReplicaReport report = copy.core().report();
      if (!report.disk().equals(store.diskId()) || isExempt(id, report.spec().handle())) {
        continue;
      }
      boolean works =
          report.state() != ReplicaState.DAMAGED
              && !(copy.stored() instanceof StoredChunk open && open.queue().isFailed());
      StoredChunk recovered = withJournal(store, report.spec().handle());
      if (works && recovered != null) {
        checkFlags(host, copy, report, recovered.image());
        lost |= last(recovered.image()) < report.lastSerial();
      }
      if (works && report.state() != ReplicaState.LEARNER) {
        compare(host, copy, report, recovered, power);
      }
    }
    Random more = new SplitMixRandom(seed);
    if (!loop.exempts(Exemption.I6_NO_SECOND_CRASH, checks.damage.hasFailedForce(id))
        && more.nextInt(lost ? 2 : SECOND_START_ONE_IN) == 0) {
      if (more.nextInt(4) == 0) {
        compact(store);
      }
      String sameBoot = lastBoot;
      new SecondCrash(loop, more, chunk -> isExempt(id, chunk))
          .of(
              host,
              fork,
              second ? SecondDisk::path : name -> name,
              store,
              () -> open(id, host, data, sameBoot));
    }
  }

  private boolean isExempt(ServerId id, ChunkHandle chunk) {
    return loop.exempts(Exemption.I6_NO_CRASH_CHECK, checks.damage.isCorrupted(id, chunk));
  }

  /**
   * Reopens a replica in the pack store, so that the same checks cover both forms and the
   * conversion.
   */
  private @Nullable StoredChunk withJournal(ChunkStore store, ChunkHandle chunk) {
    SealedReplica sealed = store.sealed(chunk);
    try {
      StoredChunk found = sealed == null ? store.chunk(chunk).orElse(null) : store.activate(sealed);
      runTasks();
      return found;
    } catch (IOException e) {
      loop.violated("I6", "sealed chunk " + chunk + " could not be reopened after a restart: " + e);
      return null;
    }
  }

  /** Checks the restart after a power failure that directly followed another restart. */
  private ChunkStore restartAgain(ServerId id, Host host, Disk fork, String boot, ChunkStore found)
      throws IOException {
    ChunkStore store = open(id, host, fork, boot);
    for (StoredChunk before : found.chunks()) {
      if (before.image().certainty() == Certainty.DAMAGED) {
        continue; // an fsync failure does not predict the state after the disk has lost its cache
      }
      if (isExempt(id, before.handle())) {
        continue;
      }
      StoredChunk after = withJournal(store, before.handle());
      if (after == null
          || after.image().promised() < before.image().promised()
          || (last(after.image()) < last(before.image())
              && (before.image().spec().durability() == Durability.SYNCED
                  || after.image().certainty() == Certainty.CERTAIN))
          || (before.image().learner() && !after.image().learner())
          || (before.image().certainty() == Certainty.UNCERTAIN
              && after.image().certainty() == Certainty.CERTAIN)) {
        loop.violated(
            "I6",
            "chunk "
                + before.handle()
                + " at "
                + host
                + " would be found as "
                + describe(before)
                + ", and after a power cut as "
                + (after == null ? "none" : describe(after)));
      }
    }
    return store;
  }

  private static String describe(StoredChunk chunk) {
    ReplicaImage image = chunk.image();
    return image.spec().durability()
        + " "
        + image.certainty()
        + (image.learner() ? " learner" : "")
        + " with promise "
        + image.promised()
        + " and serial "
        + last(image);
  }

  private static long last(ReplicaImage image) {
    return image.snapshot().serial() + image.tail().size();
  }

  /** Compacts every journal, as a core does when its store requests it. */
  private void compact(ChunkStore store) {
    for (StoredChunk chunk : store.chunks()) {
      if (chunk.image().certainty() != Certainty.DAMAGED) {
        chunk.queue().tell(event -> {});
        Snapshot snapshot =
            ReplicaCore.restarted(asOf(chunk.image(), chunk.committedSerial()), terms).snapshot();
        chunk.queue().submit(List.of(new Compact(1, snapshot)));
      }
    }
    runTasks();
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private ChunkStore open(ServerId id, Host host, Disk fork, String boot) throws IOException {
    return ReplicaProbe.openStore(fork, id, boot, tasks::add, host::nanos, random::nextLong);
  }

  /** Checks that a replica's learner and uncertain flags survive the restart. */
  private void checkFlags(
      Host host, ChunkServer.Copy live, ReplicaReport report, ReplicaImage image) {
    boolean learner = report.state() == ReplicaState.LEARNER;
    boolean uncertain = live.core().certainty() == Certainty.UNCERTAIN;
    if ((learner && !image.learner() && image.certainty() != Certainty.DAMAGED)
        || (uncertain && image.certainty() == Certainty.CERTAIN)) {
      loop.violated(
          "I11",
          "the copy of chunk "
              + report.spec().handle()
              + " at "
              + host
              + ", "
              + (learner ? "a learner" : "uncertain")
              + ", would come back as "
              + (image.learner() ? "a learner, " : "")
              + image.certainty());
    }
  }

  private void compare(
      Host host,
      ChunkServer.Copy live,
      ReplicaReport report,
      @Nullable StoredChunk recovered,
      boolean power) {
    ChunkHandle chunk = report.spec().handle();
    boolean forced = !power || report.spec().durability() == Durability.SYNCED;
    ReplicaName name = new ReplicaName(live.core().self().server(), chunk, report.replica());
    long promised = checks.replicas.promised(name);
    long acknowledged = checks.acknowledgements.acknowledged(name);
    String what =
        "the copy of chunk "
            + chunk
            + " at "
            + host
            + " would come back after "
            + (power ? "a power cut" : "a kill");
    if (recovered == null) {
      if (promised > 1 || (forced && acknowledged > 0)) {
        loop.violated("I6", what + " as none; promised " + promised + ", " + acknowledged);
      }
      return;
    }
    ReplicaImage image = recovered.image();
    long last = last(image);
    long stored = Math.max(acknowledged, live.core().durableSerial());
    if (image.certainty() == Certainty.DAMAGED) {
      loop.violated("I6", what + " damaged");
    }
    if (image.promised() < promised) {
      loop.violated("I3", what + " with promise " + image.promised() + " after " + promised);
    }
    if (last < stored && (forced || image.certainty() == Certainty.CERTAIN)) {
      loop.violated(
          "I6",
          what
              + " "
              + image.certainty()
              + " with serial "
              + last
              + ", stored "
              + live.core().durableSerial()
              + ", acknowledged "
              + acknowledged);
    }
    if (live.stored().committedSerial() <= last) {
      sameContent(what, name.server(), live.stored(), recovered);
    }
    Snapshot before = live.core().snapshot();
    if (before.serial() <= last) {
      Snapshot after = ReplicaCore.restarted(asOf(image, before.serial()), terms).snapshot();
      if (after.serial() == before.serial() && !withoutChecksum(after, before).equals(before)) {
        loop.violated("I10", what + " as " + after + ", and was " + before);
      }
    }
  }

  /** Returns the recovered image with its committed serial raised to the given one. */
  private static ReplicaImage asOf(ReplicaImage image, long committed) {
    return new ReplicaImage(
        image.spec(),
        image.self(),
        image.promised(),
        image.learner(),
        image.certainty(),
        image.snapshot(),
        Math.max(committed, image.committedSerial()),
        image.tail());
  }

  /** Ignores a seal checksum that only one side has, because a missing one is recomputed. */
  private static Snapshot withoutChecksum(Snapshot after, Snapshot before) {
    return after.seal().isPresent()
            && before.seal().isPresent()
            && after.seal().get().serial() == before.seal().get().serial()
            && (after.seal().get().checksum().isEmpty() || before.seal().get().checksum().isEmpty())
        ? new Snapshot(
            after.serial(),
            after.lengthBytes(),
            after.history(),
            after.rows(),
            after.deadSessions(),
            after.forgottenBelow(),
            after.forgottenExceptions(),
            after.fenceFloor(),
            before.seal())
        : after;
  }

  private void sameContent(String what, ServerId id, ReplicaContent live, StoredChunk recovered) {
    long serial = live.committedSerial();
    if (recovered.committedSerial() < serial) {
      recovered
          .queue()
          .tell(event -> {
            if (event instanceof ReplicaEvent.DiskFailed failed) {
              loop.violated("I6", what + " and could not go on: " + failed.why());
            }
          });
      recovered.queue().submit(List.of(new Commit(1, serial, live.committedLength())));
      runTasks();
    }
    if (recovered.committedSerial() == serial
        && (recovered.committedLength() != live.committedLength()
            || recovered.checksum() != live.checksum())) {
      loop.violated("I10", what + " with other content as of serial " + serial);
    }
    try {
      List<Long> bad = recovered.badBlocks(0, Long.MAX_VALUE);
      // a busy queue may not yet have handled an fsync failure
      if (!bad.isEmpty()
          && !loop.exempts(
              Exemption.I6_BUSY_QUEUE,
              checks.damage.hasFailedForce(id)
                  && live instanceof StoredChunk open
                  && !open.queue().isQuiet(0))) {
        loop.violated("I6", what + " with damaged blocks " + bad);
      }
    } catch (IOException e) {
      loop.violated("I6", what + " and cannot be read: " + e.getMessage());
    }
  }
}
