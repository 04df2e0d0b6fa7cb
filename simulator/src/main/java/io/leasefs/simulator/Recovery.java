package io.leasefs.simulator;

import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.mirror.MirrorScenario;
import io.leasefs.simulator.rules.PlacementRules;
import io.leasefs.simulator.rules.SliceTime;
import io.leasefs.simulator.rules.StripeRules;
import io.leasefs.simulator.rules.ToleranceRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.BucketAudit;
import io.leasefs.simulator.workload.Buckets;
import io.leasefs.simulator.workload.CellLedger;
import io.leasefs.simulator.workload.EvictionWorkload;
import io.leasefs.simulator.workload.RawFile;
import io.leasefs.simulator.workload.RestoreWorkload;
import io.leasefs.simulator.workload.SimulatedClient;
import io.leasefs.simulator.workload.SnapshotAudit;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The end of a run: without faults, clients must finish and the cluster must converge. */
final class Recovery implements RestoreWorkload.Driver {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final int TOLERANCE_ATTEMPTS = 4;

  private final Scenario scenario;
  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Swarm swarm;
  private final Map<String, SimulatedClient> clients;
  private final CheckedLoop checked;

  /** Whether a chunk has no healthy replica left, so that the cluster cannot recover by itself. */
  boolean unrecoverable;

  Recovery(Scenario scenario, CheckedLoop checked) {
    this.scenario = scenario;
    this.loop = scenario.loop;
    this.world = scenario.world;
    this.swarm = scenario.swarm;
    this.clients = scenario.clients;
    this.checked = checked;
  }

  void recover() {
    for (Host host : world.clientHosts()) {
      if (host.process() == null) {
        scenario.startClient(host);
      }
    }
    long healed = loop.now();
    scenario.locks.finish();
    scenario.rangeLocks.finish();
    clients.values().forEach(client -> client.easeOff(healed));
    awaitWritable(healed);
    if (!unrecoverable) {
      finish(healed);
    }
    if (!loop.isOver() && !unrecoverable) {
      scenario.mirror.ifPresent(this::finishMirror);
    }
    if (!loop.isOver() && !unrecoverable) {
      scenario.eviction.ifPresent(this::finishEviction);
    }
    if (!loop.isOver() && !unrecoverable) {
      rest();
    }
    if (loop.exempts(Exemption.I19_NO_HEALTHY_REPLICA, unrecoverable)) {
      checked.check();
      checked.linearizable();
    }
  }

  private void finishMirror(MirrorScenario mirror) {
    Optional<String> unfinished = mirror.finish(this::pass);
    if (unfinished.isPresent() && !isLost()) {
      loop.violated(MirrorScenario.PROGRESS, unfinished.get());
    }
  }

  private void finishEviction(EvictionWorkload eviction) {
    if (!pass(swarm.clientTtlNanos() + 30 * SECOND, eviction::isDone)
        && !loop.isOver()
        && !isLost()) {
      loop.violated("I19", "an eviction has not finished long after the healing");
    }
    eviction.stop();
  }

  private void finish(long healed) {
    scenario.finishing = true;
    clients.values().forEach(SimulatedClient::finish);
    // Operations started during the faults may be in a long retry backoff.
    long deadline = loop.now() + 30 * SECOND;
    BooleanSupplier allDone = () -> clients.values().stream().allMatch(SimulatedClient::isDone);
    boolean done = pass(15 * SECOND, allDone);
    if (!done && !loop.isOver()) {
      // A killed client leaves its schedule behind, and writers copy chunks after each snapshot.
      if (scenario.snapshots != null) {
        SnapshotAudit.endSchedule(world, clients.values().iterator().next().stack());
      }
      done = pass(deadline - loop.now(), allDone);
    }
    long waited = loop.now() - healed;
    if (!done && !loop.isOver() && !isLost()) {
      loop.violated("I19", "clients still wait, " + waited / MILLI + " ms after: " + waits());
    }
  }

  /**
   * I19: a file with several writers accepts a record within T_G + 5 s. Each client succeeds within
   * one more session TTL, because its session may have expired and must be replaced. The bound
   * assumes intact, certain members and bounded clock drift. It is doubled if replicas may be
   * corrupt or incomplete and need repair first, or if a master's clock may be too slow. Returns as
   * soon as all clients have written.
   */
  private void awaitWritable(long healed) {
    long bound = world.terms().grantorValidityNanos() + 5 * SECOND;
    boolean whole =
        !swarm.losesAcknowledged()
            && !swarm.faults().contains(Swarm.Fault.BIT_FLIP)
            && swarm.clocksInBound();
    boolean all = passWithoutSlices(whole ? bound : 2 * bound, allHaveWritten(healed));
    if (!whole && loop.now() - healed > bound + scenario.sliceTime.nanos()) {
      loop.exempted(Exemption.I19_DOUBLED);
    }
    if (!all && !loop.isOver()) {
      Set<FilePath> silent = new TreeSet<>();
      clients.values().forEach(client -> silent.addAll(client.shared()));
      clients.values().forEach(client -> silent.removeAll(client.writtenSince(healed)));
      if (!silent.isEmpty() && silent.stream().allMatch(this::hasLostLastChunk)) {
        // Only an operator can recover the chunk, so liveness is not required (protocol section 4).
        loop.note("NO GOOD COPY of the last chunk of " + silent);
        unrecoverable = true;
        return;
      }
      if (!silent.isEmpty()) {
        loop.violated("I19", silent + " cannot be written long after the healing: " + waits());
      }
      if (!pass(swarm.clientTtlNanos(), allHaveWritten(healed)) && !loop.isOver() && !isLost()) {
        loop.violated("I19", "a client cannot write long after the healing: " + waits());
      }
    }
    if (!loop.isOver() && !unrecoverable) {
      loop.evaluated("I19");
      loop.note("WRITABLE");
    }
  }

  /** Like {@link #pass}, but does not count the {@link SliceTime}. */
  private boolean passWithoutSlices(long nanos, BooleanSupplier condition) {
    scenario.sliceTime.reset();
    boolean holds = pass(nanos, condition);
    long added = 0;
    while (!holds
        && !loop.isOver()
        && loop.exempts(Exemption.I19_SLICES, scenario.sliceTime.nanos() > added)) {
      long more = scenario.sliceTime.nanos() - added;
      added += more;
      holds = pass(more, condition);
    }
    return holds;
  }

  private boolean hasLostLastChunk(FilePath path) {
    return world
        .read(view -> view.file(view.lookUp(path)))
        .flatMap(file -> world.read(view -> view.chunk(file.chunks().getLast())))
        .filter(this::isLostToFaults)
        .isPresent();
  }

  /** Returns whether all members are corrupt or uncertain, through no doing of the cluster. */
  private boolean isLostToFaults(ChunkEntry entry) {
    return world.checks().damage.hasHitAllMembers(entry.handle())
        && !world.checks().convergence.hasGoodMember(entry);
  }

  /**
   * Returns whether, in a run that may lose data, some chunk has only corrupt or uncertain members.
   */
  private boolean isLost() {
    if (!swarm.losesAcknowledged()) {
      return false;
    }
    for (ChunkEntry entry : world.chunks()) {
      if (isLostToFaults(entry)) {
        loop.note("NO GOOD COPY of chunk " + entry.handle());
        unrecoverable = true;
        return true;
      }
    }
    return false;
  }

  private BooleanSupplier allHaveWritten(long healed) {
    return checked.periodically(
        () -> clients.values().stream().allMatch(c -> c.hasWrittenSince(healed)));
  }

  private String waits() {
    StringBuilder waits = new StringBuilder();
    clients.forEach((name, client) -> waits.append(name).append(": ").append(client.waitsFor()));
    return waits.toString();
  }

  private void rest() {
    if (!pass(30 * SECOND, scenario.locks::isDone) && !loop.isOver()) {
      loop.violated("I19", "the lock is still held or awaited");
    }
    if (!pass(30 * SECOND, scenario.rangeLocks::isDone) && !loop.isOver()) {
      loop.violated("I19", "a range is still locked or awaited");
    }
    clients.values().forEach(SimulatedClient::leave);
    SimulatedClient reader = clients.values().iterator().next();
    for (FilePath file : scenario.records.files()) {
      if (!awaitRead(file.text(), done -> reader.read(file, ReadMode.DEFAULT, true, done))) {
        return;
      }
    }
    if (scenario.edited != null && !awaitRead("the edited file", reader::auditEdits)) {
      return;
    }
    for (Map.Entry<Workload, CellLedger> each : scenario.ledgers.entrySet()) {
      String what = "the files of " + each.getKey();
      if (!awaitRead(what, done -> each.getValue().audit(world, reader.stack(), done))) {
        return;
      }
    }
    for (RawFile file : scenario.rawFiles.values()) {
      audit(reader, file);
    }
    if (scenario.snapshots != null
        && !auditCopies(new SnapshotAudit(world, scenario.snapshots, reader.stack()))) {
      return;
    }
    if (scenario.buckets != null
        && !auditBuckets(scenario.buckets, new BucketAudit(world, reader.stack()))) {
      return;
    }
    // A chunk that a killed client created but never wrote exists only at its primary until that
    // client's session expires.
    long most = swarm.clientTtlNanos() + 20 * SECOND;
    boolean same = pass(most, checked.periodically(() -> difference() == null));
    String difference = same || loop.isOver() ? null : difference();
    if (difference != null && isLost()) {
      return;
    }
    if (difference != null) {
      loop.violated("I10", difference);
    }
    if (!loop.isOver() && scenario.runs(Workload.RACKS) && !awaitPlacement()) {
      return;
    }
    checkTolerance();
    if (!loop.isOver()) {
      world.masters().catchUp();
      checked.check();
      checked.linearizable();
    }
  }

  /** Returns false if a chunk has no good replica, so that the cluster cannot settle. */
  private boolean awaitPlacement() {
    PlacementRules placement = world.checks().placement;
    long most = swarm.clientTtlNanos() + 40 * SECOND;
    if (!pass(
            most,
            checked.periodically(() -> difference() == null && placement.misplaced().isEmpty()))
        && !loop.isOver()
        && !isLost()) {
      placement.misplaced().ifPresent(what -> loop.violated(PlacementRules.NAME, what));
    }
    loop.evaluated(PlacementRules.NAME);
    return !unrecoverable;
  }

  /** Asks for a few seconds, because reports and conversions may still be under way. */
  private void checkTolerance() {
    ToleranceRules rules = new ToleranceRules(loop, world.checks().cluster);
    for (int attempt = 1; !loop.isOver(); attempt++) {
      var claim = world.masters().tolerance();
      pass(SECOND, claim::isDone);
      Optional<String> problem =
          claim
              .getNow(Optional.empty())
              .map(rules::counterexample)
              .orElse(Optional.of("the status does not say what can be lost"));
      if (problem.isEmpty() || loop.isOver()) {
        return;
      }
      if (attempt == TOLERANCE_ATTEMPTS) {
        loop.violated(ToleranceRules.NAME, problem.get());
      }
      loop.exempted(Exemption.I30_ASKED_AGAIN);
      pass(SECOND, () -> false);
    }
  }

  /** Half of the runs delete the copies, and the others must bring them to their goal. */
  private boolean auditCopies(SnapshotAudit audit) {
    return awaitRead("the snapshots and clones", audit::read)
        && (scenario.streamOf(Scenario.SNAPSHOTS).nextBoolean()
            || awaitRead("the deleted copies", audit::deleteCopies));
  }

  private boolean auditBuckets(Buckets buckets, BucketAudit audit) {
    return awaitRead("the buckets", done -> audit.read(buckets, done))
        && awaitRead("the locked versions", done -> audit.deleteLocked(buckets, done));
  }

  @Override
  public boolean pass(long nanos, BooleanSupplier condition) {
    return checked.pass(nanos, condition);
  }

  @Override
  public @Nullable String awaitRest() {
    return pass(2 * SECOND, checked.periodically(() -> difference() == null)) ? null : difference();
  }

  /** Runs a final read. Returns false if it cannot finish because a chunk has no good replica. */
  private boolean awaitRead(String what, Consumer<Runnable> read) {
    boolean[] done = {false};
    read.accept(() -> done[0] = true);
    if (!pass(30 * SECOND, () -> done[0]) && !loop.isOver()) {
      if (isLost()) {
        return false;
      }
      loop.violated("I19", what + " cannot be read");
    }
    return true;
  }

  /** Audits the file. A dead client keeps its last chunk open until the session expires. */
  private void audit(SimulatedClient reader, RawFile file) {
    if (file.isMade()) {
      boolean[] read = {false};
      reader.auditRaw(file, () -> read[0] = true);
      if (!pass(swarm.clientTtlNanos() + 30 * SECOND, () -> read[0]) && !loop.isOver()) {
        loop.violated("I19", file + " is not at rest, or cannot be read");
      }
      loop.note("AUDITED " + file);
    }
  }

  /** Describes why the cluster has not converged, or returns null if it has. */
  private @Nullable String difference() {
    List<ChunkEntry> entries = world.chunks();
    String garbage = garbage();
    if (garbage != null) {
      return garbage;
    }
    for (ChunkEntry entry : entries) {
      if (entry.hasFixedLength()) {
        return "chunk " + entry.handle() + " is not sealed at its fixed length: " + entry;
      }
      if (world.read(view -> StripeRules.awaitsRemoval(view.stripes(), entry.handle()))) {
        return "the stripe of chunk " + entry.handle() + " is not removed yet";
      }
      if (entry.pending().isPresent()) {
        return "chunk " + entry.handle() + " is still being changed: " + entry.pending().get();
      }
      String difference =
          world.checks().convergence.difference(entry.handle(), entry.active().members());
      if (difference != null) {
        return difference;
      }
    }
    String unrepaired =
        scenario.snapshots == null ? null : world.read(SnapshotAudit::difference).orElse(null);
    if (unrepaired != null) {
      return unrepaired;
    }
    if (swarm.scrubs()) {
      for (ChunkEntry entry : entries) {
        String damage = world.checks().convergence.damage(entry.handle(), entry.active().members());
        if (damage != null) {
          return damage;
        }
      }
    }
    return null;
  }

  /** Describes what remains of permanently deleted files, or returns null if nothing does. */
  private @Nullable String garbage() {
    List<ChunkHandle> deleted = world.read(view -> view.deletedChunksInUse(1));
    List<FileId> files = world.read(view -> view.purgeable(1));
    if (!deleted.isEmpty() || !files.isEmpty()) {
      return "not purged: chunks " + deleted + ", files " + files;
    }
    if (world.read(StateView::hasLeftovers)) {
      return "not purged: detached chunks, or the entries of deleted snapshots";
    }
    return world.checks().convergence.ownerless();
  }
}
