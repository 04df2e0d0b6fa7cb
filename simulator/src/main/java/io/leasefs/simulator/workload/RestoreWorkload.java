package io.leasefs.simulator.workload;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.rules.ThrottleTime;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An operator who takes a backup during the load and restores it at the end. Every file must then
 * be readable or reported by {@code fsck}, and the cluster must converge, both with the readable
 * files and without any. {@link RestoreRules} checks what is logged and read.
 */
public final class RestoreWorkload {
  private static final long SECOND = 1_000_000_000;
  private static final long LIMIT_NANOS = 40 * SECOND;
  private static final long READ_TIMEOUT_NANOS = SECOND;
  private static final int PAGE = 1_000;
  private static final int APPENDED_FILES = 3;
  private static final FilePath MIXED = new FilePath("/mixed");
  private static final FilePath CLONE = new FilePath("/mixed-clone");

  /** Advances the simulation. */
  public interface Driver {
    /** Runs until the condition holds or the time has passed, and returns whether it holds. */
    boolean pass(long nanos, BooleanSupplier condition);

    /** Runs until the cluster has converged. Returns what prevents that, or null. */
    @Nullable String awaitRest();
  }

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Swarm swarm;
  private final Random random;
  private final RestoreRules rules;
  private final Driver driver;
  private final boolean interruptsLoad;

  /** Replicas keep refusing smaller tokens than the lost log had for their file. */
  private final Map<FileId, Long> fencingTokens = new HashMap<>();

  private @Nullable MasterBackup backup;

  public RestoreWorkload(
      SimulatedWorld world,
      RecordLedger records,
      Collection<CellLedger> ledgers,
      @Nullable SnapshotRules snapshots,
      Random random,
      Driver driver) {
    this.loop = world.loop();
    this.world = world;
    this.swarm = world.swarm();
    this.random = random;
    this.driver = driver;
    this.rules = new RestoreRules(loop, records, ledgers, snapshots);
    this.interruptsLoad = !swarm.losesAcknowledged() && random.nextBoolean();
    world.checks().observe(rules);
  }

  /** Call when the load begins. */
  public void scheduleBackup() {
    loop.post(random.nextLong(swarm.loadNanos()), "backup", this::takeBackup);
  }

  private void takeBackup() {
    loop.note("BACKUP at " + world.state().lastApplied());
    rules.backupTaken();
    backup = new MasterBackup(world.state(), world.checks().newestTerm(), loop.steps());
  }

  /**
   * Whether the masters are lost as the faults end, with writes and repairs in progress. Otherwise
   * the cluster converges first, and its last state is known.
   */
  public boolean interruptsLoad() {
    return interruptsLoad;
  }

  /** Restores the backup, and then a second one that mixes a file, as the load rarely does. */
  public void restore() {
    restoreBackup();
    if (!loop.isOver()) {
      ClientStack client = newClient();
      ByteBuffer content = rules.cells.newContent(1);
      await(
              "creating " + MIXED,
              client
                  .newSmallFileClient()
                  .put(client.smallFile(MIXED), content.duplicate(), false, Optional.empty()))
          .ifPresent(file -> {
            rules.cells.add(file.id(), content);
            mix(client, file.id());
            restoreBackup();
          });
    }
  }

  /** After the backup, the first chunk is copied on write, and then the second changes in place. */
  private void mix(ClientStack client, FileId file) {
    await("cloning " + MIXED, client.cloneTree(MIXED, CLONE, SnapshotApi.CloneMode.CREATE));
    writeCell(client, file, 1);
    takeBackup();
    writeCell(client, file, 0);
    writeCell(client, file, 1);
  }

  private void writeCell(ClientStack client, FileId file, int index) {
    CellVersions.Edit change = rules.cells.write(file, index);
    long offset = (long) index * CellVersions.CELL_BYTES;
    await(
        "writing " + MIXED,
        client.edit(
            MIXED, editor -> editor.write(offset, change.bytes()).thenRun(change::acknowledged)));
  }

  /** Kills all clients and masters, and restarts from the backup. */
  private void restoreBackup() {
    MasterBackup restored = requireNonNull(backup);
    ReplicatedState saved = new ReplicatedState();
    restored.loadInto(saved);
    List<FileStatus> files =
        saved.read(Trees::everything).stream()
            .filter(Trees::isFile)
            .filter(file -> !Trees.isInScheduledSnapshot(file.path()))
            .toList();
    files.forEach(file ->
        entry(file.id()).ifPresent(last -> fencingTokens.put(file.id(), last.fenceFloor())));
    List<FileStatus> survivors = files.stream().filter(this::survives).toList();
    for (FileStatus file : survivors) {
      List<ChunkHandle> chunks = saved.read(view -> Trees.chunks(view, file));
      rules.survives(file.id(), chunks.stream().anyMatch(world.checks().cluster::isUnwritten));
    }
    if (!interruptsLoad) {
      recordLastContents(newClient(), survivors);
    }
    if (loop.isOver()) {
      return;
    }
    ClientStack client = newClient();
    loop.note("RESTORE of " + saved.lastApplied() + " over " + world.state().lastApplied());
    rules.restoring(saved.lastApplied(), restored.step(), world.state().lastApplied());
    world.checks().beforeRestore(saved);
    world.masters().restore(restored);
    disturbBeforeRaise(client, files);
    raiseGeneration(client);
    if (random.nextInt(4) == 0) {
      var _ = driver.pass(random.nextLong(swarm.ttlNanos()), () -> false);
      restartMaster();
    }
    await("a lock request", lock(client));
    endMirrors(client);
    world.chunkServers().nodes().forEach(node -> world.masters().drain(node, true));
    List<FileStatus> readable = new ArrayList<>();
    List<FileStatus> reported = new ArrayList<>();
    readOrFindReported(client, files, readable, reported);
    rules.checkMixedAreReported(reportedPaths(client, RestoreWorkload::isMixed));
    deleteScheduledSnapshots(client);
    await("emptying the buckets", new BucketAudit(world, client).purgeAll());
    readable.removeIf(RestoreWorkload::isPurged);
    reported.removeIf(RestoreWorkload::isPurged);
    reported.forEach(file -> delete(client, file.path()));
    emptyTrash(client);
    Collections.shuffle(readable, random);
    Set<FileId> appended = new HashSet<>();
    readable.stream()
        .filter(file -> !file.path().isWithin(QuotaWorkload.ROOT))
        .filter(file -> AllowanceWorkload.LIMITED.stream().noneMatch(file.path()::isWithin))
        .filter(file -> Trees.snapshotOf(file.path()).isEmpty())
        // I18 expects two replicas, but a mirror's empty notes ask for only one.
        .filter(file -> file.replication() > 1)
        .filter(file -> appended.add(file.id())) // A file may have several names.
        .limit(APPENDED_FILES)
        .forEach(file -> append(client, file));
    awaitRest(client, readable);
    world.read(Trees::everything).stream()
        .map(FileStatus::path)
        .filter(Trees::isSnapshot)
        .forEach(snapshot -> delete(client, snapshot));
    world
        .read(view -> view.list(FilePath.ROOT, "", Integer.MAX_VALUE))
        .forEach(entry -> delete(client, entry.path()));
    awaitRest(client, List.of());
    long chunks = world.read(StateView::chunkCount);
    if (chunks > 0) {
      violated(chunks + " chunks are left after all files were deleted");
    }
  }

  private static boolean isPurged(FileStatus file) {
    return Buckets.contain(file.path()) && Trees.snapshotOf(file.path()).isEmpty();
  }

  /** A restore stops each mirror, whose directory may be read-only until an operator ends it. */
  private void endMirrors(ClientStack client) {
    for (MirrorEntry mirror : world.read(view -> view.mirrors().all())) {
      if (!mirror.restored()) {
        violated("the restore has not stopped " + mirror);
      }
      await("ending a mirror", new RoutedMirrors(client.router).end(mirror.state()));
    }
  }

  /** A restored schedule runs on, so its snapshots may expire while they are read. */
  private void deleteScheduledSnapshots(ClientStack client) {
    if (world.read(Copies::hasSchedule)) {
      await("removing the schedule", Copies.unschedule(client));
    }
    world.read(Trees::everything).stream()
        .map(FileStatus::path)
        .filter(Trees::isInScheduledSnapshot)
        .forEach(path -> delete(client, path));
  }

  private ClientStack newClient() {
    world.clientHosts().forEach(world::kill);
    return new ClientStack(world, world.clientHosts().getFirst().begin());
  }

  private boolean survives(FileStatus file) {
    return entry(file.id()).filter(entry -> entry.place() != FileEntry.Place.DELETING).isPresent();
  }

  private void recordLastContents(ClientStack client, List<FileStatus> files) {
    for (FileStatus file : files) {
      await(
              "reading " + file.path() + " before the restore",
              client.readAll(file.id(), file.path()))
          .ifPresent(content ->
              rules.heldBeforeRestore(
                  file.id(), world.read(view -> Trees.chunks(view, file)), content));
    }
  }

  /** Sends client requests to the restored master, possibly before any chunkserver registers. */
  private void disturbBeforeRaise(ClientStack client, List<FileStatus> files) {
    if (random.nextBoolean()) {
      world.chunkServers().nodes().forEach(node -> node.host().freeze());
    }
    if (random.nextInt(4) == 0) {
      restartMaster();
    }
    FilePath directory = FilePath.ROOT.child("too-early");
    Futures.ignore(
        client.router.change("mkdir", (master, id) -> master.mkdir(id, directory, true, 0755)));
    Futures.ignore(lock(client));
    var _ = driver.pass(random.nextLong(swarm.ttlNanos()), () -> false);
    world.chunkServers().nodes().forEach(node -> node.host().thaw());
    files.stream().filter(rules::hasCells).forEach(file -> Futures.ignore(read(client, file)));
  }

  private void restartMaster() {
    world.kill(world.masters().first());
    world.masters().start();
  }

  /** The master refuses until the leases of the lost log have expired. */
  private void raiseGeneration(ClientStack client) {
    var _ = driver.pass(world.terms().grantorValidityNanos(), () -> false);
    long deadline = loop.now() + LIMIT_NANOS;
    while (rules.awaitsGeneration() && !loop.isOver()) {
      if (loop.now() > deadline) {
        violated("the generation cannot be raised");
      }
      await(
          "raising the generation",
          Futures.ignoreErrors(admin(client, AdminApi::raiseGeneration), ErrorCode.BUSY));
    }
  }

  private CompletableFuture<?> lock(ClientStack client) {
    LockClient locks = new LockClient(client.edges, client.router);
    var settings = new LockClient.Settings("operator", 10 * SECOND, false);
    return locks
        .claim(LockWorkload.NAME, "", settings, Long.MAX_VALUE)
        .granted()
        .thenAccept(rules::lockGranted)
        .whenComplete((_, _) -> Futures.ignore(locks.close()));
  }

  private void readOrFindReported(
      ClientStack client,
      List<FileStatus> files,
      List<FileStatus> readable,
      List<FileStatus> reported) {
    List<FileStatus> open = new ArrayList<>(files);
    long deadline = loop.now() + LIMIT_NANOS;
    while (!open.isEmpty() && !loop.isOver()) {
      if (loop.now() > deadline) {
        FileStatus file = open.getFirst();
        violated(
            file.path()
                + " cannot be read, and is "
                + (rules.isIntact(file) ? "intact: " : "not reported: ")
                + await("fsck", admin(client, master -> master.check(file.path(), "", PAGE))));
      }
      await(
          "reading the files",
          Futures.forAll(
              open,
              file ->
                  read(client, file)
                      .handle((_, failure) -> failure == null && readable.add(file))));
      open.removeAll(readable);
      reported.addAll(reportedAmong(client, open));
      open.removeAll(reported);
    }
    loop.note("RESTORED readable=" + readable.size() + " reported=" + reported.size());
  }

  /** The files that {@code fsck} calls unavailable and that the lost history may have damaged. */
  private List<FileStatus> reportedAmong(ClientStack client, List<FileStatus> files) {
    List<FilePath> unavailable =
        reportedPaths(client, finding -> finding.severity() == AdminApi.Severity.UNAVAILABLE);
    return files.stream()
        .filter(file -> unavailable.contains(file.path()) && !rules.isIntact(file))
        .toList();
  }

  private static boolean isMixed(AdminApi.Finding finding) {
    return finding.severity() == AdminApi.Severity.DAMAGED && finding.chunk().isEmpty();
  }

  private List<FilePath> reportedPaths(ClientStack client, Predicate<AdminApi.Finding> kind) {
    return await("fsck", admin(client, master -> master.check(FilePath.ROOT, "", PAGE)))
        .orElse(List.of())
        .stream()
        .filter(kind)
        .map(AdminApi.Finding::path)
        .toList();
  }

  private CompletableFuture<?> read(ClientStack client, FileStatus file) {
    var source = client.newSource(swarm.ttlNanos(), READ_TIMEOUT_NANOS);
    ReadMode mode = random.nextBoolean() ? client.safeReadMode() : ReadMode.STRICT;
    // Only the last chunk can have grown.
    ByteBuffer content =
        ByteBuffer.allocate(Math.toIntExact(file.lengthBytes() + file.chunkBytes() + 1));
    return new AsyncReader(file.id(), file.path(), source, mode)
        .read(0, content)
        .whenComplete(
            (_, failure) -> rules.read(file, content.flip(), failure == null, currentBytes(file)));
  }

  private long currentBytes(FileStatus file) {
    return world.read(view -> rules.currentBytes(view, file));
  }

  private void append(ClientStack client, FileStatus file) {
    ByteBuffer record = StandardCharsets.UTF_8.encode("appended after the restore");
    long token =
        Math.max(
            fencingTokens.getOrDefault(file.id(), 0L),
            entry(file.id()).map(FileEntry::fenceFloor).orElse(0L));
    await(
            "appending to " + file.path(),
            client
                .openFiles
                .openForWrite(file.path(), token)
                .thenCompose(appender ->
                    appender
                        .append(record.duplicate())
                        .thenCompose(_ -> appender.close(Optional.empty(), false)))
                .thenCompose(_ -> client.readAll(file.id(), file.path())))
        .ifPresent(content -> {
          int before = content.limit() - record.limit();
          if (before < 0 || !content.slice(before, record.limit()).equals(record)) {
            violated(file.path() + " does not end with the record that was appended");
          } else {
            rules.read(file, content.slice(0, before), true, currentBytes(file));
          }
        });
  }

  /** A file in a snapshot is deleted with that snapshot, unless another file was before. */
  private void delete(ClientStack client, FilePath path) {
    Optional<FilePath> snapshot = Trees.snapshotOf(path);
    if (snapshot.isEmpty() || world.read(view -> view.exists(snapshot.get()))) {
      await(
          "deleting " + path,
          Copies.whenUnlocked(client, () -> client.deleteTree(snapshot.orElse(path))));
    }
  }

  private void emptyTrash(ClientStack client) {
    await(
        "emptying the trash",
        client.router.change("trash", (master, id) -> master.emptyTrash(id, 0)));
  }

  private void emptyQuarantine(ClientStack client) {
    await(
            "listing the quarantine",
            admin(client, master -> master.quarantined(Optional.empty(), PAGE)))
        .orElse(List.of())
        .forEach(replica ->
            Futures.ignore(
                admin(
                    client,
                    master -> master.deleteQuarantined(replica.name(), replica.replica()))));
  }

  /**
   * The operator keeps clearing the quarantine, which fills as servers report. A reported file may
   * also have been readable, if its lost chunk was empty. A copy rate from before the restore
   * outlasts it, so the limit does not include the time that copies need at that rate.
   */
  private void awaitRest(ClientStack client, List<FileStatus> readable) {
    long deadline = loop.now() + LIMIT_NANOS;
    ThrottleTime throttled = world.checks().throttleTime;
    throttled.reset();
    emptyQuarantine(client);
    for (String difference = driver.awaitRest();
        difference != null && !loop.isOver();
        difference = driver.awaitRest()) {
      if (loop.now() > deadline
          && !loop.exempts(
              Exemption.RESTORE_THROTTLED, loop.now() <= deadline + throttled.nanos())) {
        violated("no rest with " + readable.size() + " files: " + difference);
      }
      emptyQuarantine(client);
      reportedAmong(client, readable).forEach(file -> delete(client, file.path()));
    }
  }

  private Optional<FileEntry> entry(FileId file) {
    return world.read(view -> view.file(file));
  }

  private static <T> CompletableFuture<T> admin(
      ClientStack client, Function<AdminApi, CompletableFuture<T>> request) {
    return client.router.askAdmin("the operator's request", 0, request);
  }

  /** Runs until the request has succeeded. Empty if it has no value or the run is over. */
  private <T> Optional<T> await(String what, CompletableFuture<T> request) {
    if (!driver.pass(LIMIT_NANOS, request::isDone)) {
      violated(what + " does not finish");
      return Optional.empty();
    }
    if (request.isCompletedExceptionally()) {
      violated(what + " fails: " + Futures.failureOf(request.exceptionNow()).getMessage());
      return Optional.empty();
    }
    return Optional.ofNullable(request.resultNow());
  }

  private void violated(String message) {
    if (!loop.isOver()) {
      loop.violated(RestoreRules.NAME, message);
    }
  }
}
