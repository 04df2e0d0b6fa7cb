package io.leasefs.master.log;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Choices;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclSpec;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.common.model.Xattrs;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.log.Operation.AbandonCopy;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.DeleteSnapshot;
import io.leasefs.master.log.Operation.DropStagedCopy;
import io.leasefs.master.log.Operation.LeaseId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RenameSnapshot;
import io.leasefs.master.log.Operation.ReplaceChunk;
import io.leasefs.master.log.Operation.ReserveCopy;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.log.Operation.StageCopy;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.LockTable;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.FileEntry.Opening;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.state.upgrade.RuleChange;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;

/** Draws operations that mostly make sense for a state, and sometimes not at all. */
public final class RandomOperations {
  private static final int SERVERS = 5;
  private static final int CLIENTS = 4;
  private static final String[] NAMES = {
    "a", "b", "c", "d", "été", FilePath.HIDDEN_PREFIX + "1", FilePath.HIDDEN_PREFIX + "2"
  };

  private final Random random;
  private final StateView state;
  private final RandomStripes stripes;
  private final RandomMirrors mirrors;
  private final RandomObjectLocks objectLocks;
  private final RandomVersions versions;
  private final TreeMap<ClientId, Long> sequences = new TreeMap<>();
  private final TreeMap<ClientId, Long> floors = new TreeMap<>();
  private long serial;
  private long firstReserved = 1;
  private ClientId reserver = new ClientId(-5, 0);
  private long wall = 1_000_000;
  private CopyTree staged;
  private ChunkHandle reservedCopy = new ChunkHandle(1);

  public RandomOperations(Random random, StateView state) {
    this.random = random;
    this.state = state;
    this.stripes = new RandomStripes(random, state);
    this.mirrors = new RandomMirrors(random, state);
    this.versions = new RandomVersions(random, state);
    this.objectLocks = new RandomObjectLocks(random, state, FilePath.ROOT.child(NAMES[1]));
  }

  /** The next operation; the term of an entry is 3, of a stale clock decision 2. */
  public Operation next() {
    wall += random.nextInt(50);
    if (stripes.isEncoding() || random.nextInt(30) == 0) {
      return stripes.next(path().parent());
    }
    if (wall % 2 == 0 && hasAwaitedSpare()) {
      return spareOperation();
    }
    if (mirrors.isDue()) {
      return mirrors.next(call(), someSnapshot(), wall);
    }
    if (versions.isDue()) {
      var batch = new SmallFiles.Batch(List.of(versions.next(path())), List.of(), false);
      return new Operation.WriteFiles(call(), batch, "", wall, term());
    }
    if (objectLocks.isDue()) {
      var batch = new SmallFiles.Batch(List.of(objectLocks.next(path(), wall)), List.of(), false);
      return new Operation.WriteFiles(call(), batch, "", wall, term());
    }
    if (random.nextInt(12) == 0) {
      return lockOperation();
    }
    if (random.nextInt(30) == 0) {
      return ownerOrQuota();
    }
    if (random.nextInt(14) == 0) {
      return changePath();
    }
    if (random.nextInt(8) == 0) {
      return snapshotOperation();
    }
    return switch (random.nextInt(37)) {
      case 0, 1 -> register();
      case 2 -> new Operation.EndSessions(term(), someSessions(), wall);
      case 3 -> new Operation.ForgetClients(term(), random.nextLong(state.lastApplied() + 1));
      case 4, 5, 6, 7 -> create();
      case 8 ->
          new Operation.OpenForWrite(
              call(),
              path(),
              random.nextInt(20) == 0 ? 1 : 0,
              wall,
              wall % 8 == 0 ? Optional.of(new FileId(wall)) : Optional.empty());
      case 9, 10 -> wall % 2 == 0 ? spareOperation() : addChunk();
      case 11, 12 -> close();
      case 13, 14 ->
          new Operation.ChangePath(
              call(), path(), new PathChange.Mkdir(random.nextBoolean(), 0755), wall);
      case 15 -> hdfsOperation();
      case 16 ->
          new Operation.ChangePath(
              call(), path(), new PathChange.Rename(path(), random.nextBoolean()), wall);
      case 17, 18 ->
          new Operation.ChangePath(
              call(),
              path(),
              new PathChange.Delete(
                  random.nextInt(3) > 0,
                  random.nextBoolean(),
                  RuleChange.REVISED_RULES.appliesAt(state.featureLevel()) && wall % 2 == 0),
              wall);
      case 19 -> new Operation.ChangePath(call(), trashedPath(), new PathChange.Restore(), wall);
      case 20 -> random.nextBoolean() ? setAttributes() : truncate();
      case 21 ->
          wall % 3 == 0
              ? new Operation.EvictVersions(state.evictions().overCount(0, 2), wall % 3 == 0)
              : new Operation.EmptyTrash(
                  random.nextBoolean() ? Optional.of(call()) : Optional.empty(),
                  wall - random.nextInt(2_000));
      case 22 -> new Operation.PurgeFiles(random.nextBoolean() ? state.purgeable(5) : someFiles());
      case 23 -> begin();
      case 24 -> recover();
      case 25 -> activate();
      case 26 -> seal();
      case 27 -> leaseOperation();
      case 28 -> order();
      case 29 -> wall % 3 == 0 ? readmit() : join();
      case 30 -> wall % 5 == 0 ? new Operation.LimitChanges(wall % 7 * 20_000) : remove();
      case 31 ->
          wall % 3 != 0 ? serverOperation() : wall % 2 == 0 ? recordRebalance() : recordStop();
      case 32 ->
          new Operation.AbandonReconfiguration(
              someChunk().orElse(new ChunkHandle(1)),
              someEntry().flatMap(ChunkEntry::pending).map(Pending::version).orElse(2L));
      case 33 -> reserve();
      case 34, 35 -> writeFiles();
      default ->
          switch (random.nextInt(8)) {
            case 0 ->
                switch ((int) (wall % 3)) {
                  case 0 -> new Operation.FoundCluster("cluster", wall, FeatureLevel.INITIAL);
                  case 1 -> new Operation.FoundCluster("cluster", wall, finalizedLevel());
                  default -> new Operation.RaiseFeatureLevel(finalizedLevel());
                };
            case 1 ->
                new Operation.RaiseGeneration(
                    state.generation() + random.nextInt(2), wall % 4 == 0 ? 0 : wall);
            case 2, 3 -> restoreOperation();
            case 6 ->
                new Operation.OpenCacheSession(
                    3,
                    new ClientId(wall, 1),
                    "reader",
                    wall,
                    Optional.of(new Identity("etl", Role.USER, List.of("data"))),
                    false);
            case 4 ->
                switch ((int) (wall % 3)) {
                  case 0 -> new Operation.Barrier();
                  case 1 -> refusal();
                  default -> new Operation.EndExpiredOpenings(someFiles());
                };
            case 5 ->
                switch ((int) (wall % 5)) {
                  case 0 -> new Operation.BeginEviction(new ClientKey(1 + wall % 3));
                  case 1 -> new Operation.FinishEviction(new ClientKey(1 + wall % 3));
                  default -> new Operation.SetRevoked("job" + wall % 3, wall % 2 == 0, wall);
                };
            case 7 ->
                new Operation.EndCacheSessions(
                    state.cacheSessions().stream().skip(1).map(CacheSessionEntry::session).toList(),
                    wall % 2 == 0);
            default -> new Operation.Barrier();
          };
    };
  }

  private Operation refusal() {
    var result =
        wall % 2 == 0
            ? new OperationResult.Rejected(ErrorReason.NO_SUCH_PATH.at("/a"))
            : new OperationResult.Rejected(
                ErrorCode.INVALID_ARGUMENT,
                "feature level 2 is needed",
                ErrorReason.UNSUPPORTED,
                "");
    return new Operation.RefuseRequest(call(), result);
  }

  /** Any level above the automatic one. */
  private FeatureLevel finalizedLevel() {
    int levels = FeatureLevel.NEWEST.number() - 1;
    return new FeatureLevel(FeatureLevel.NEWEST.number() - Math.floorMod(wall / 3, levels));
  }

  private Operation restoreOperation() {
    // Few chunks can adopt replicas, so one of those is preferred.
    ChunkEntry chunk =
        state.chunksAfter(new ChunkHandle(0), 100).stream()
            .filter(one -> state.restores().isRestored(one) && !one.sealedForEver())
            .skip(Math.floorMod(wall, 2))
            .findFirst()
            .orElse(someEntry().orElse(null));
    if (chunk == null || random.nextInt(4) == 0) {
      return chunk != null && chunk.handle().value() % 2 == 0
          ? new Operation.AcceptMixedFiles(FilePath.ROOT)
          : new Operation.MarkRestored();
    }
    if (random.nextInt(4) == 0) {
      return new Operation.DisownReplicas(chunk.handle());
    }
    long serial = chunk.committedSerial() + 1;
    long length = random.nextBoolean() ? chunk.loggedLength().orElse(0) : random.nextInt(1000);
    boolean replaces = length % 3 == 1;
    var found =
        new Operation.AdoptReplicas(
            new ChunkHandle(chunk.handle().value() + (replaces ? 1 : 0)),
            chunk.active().version() + random.nextInt(2),
            serial,
            length,
            random.nextBoolean() ? Optional.of(new ChunkSeal(serial, length, 7)) : Optional.empty(),
            chunk.active().members(),
            wall);
    return replaces
        ? new Operation.AdoptReplacement(
            chunk.spec().file(), chunk.index(), chunk.handle(), found, length % 2 == 0)
        : found;
  }

  private Operation snapshotOperation() {
    if (state.snapshots().hasStagedCopy()) {
      return switch (random.nextInt(4)) {
        case 0 -> new DropStagedCopy();
        case 1 -> staged;
        default -> new StageCopy(staged);
      };
    }
    if (state.activeReservation(reservedCopy).isPresent()) {
      return random.nextInt(4) == 0 ? new AbandonCopy(reservedCopy) : replaceChunk();
    }
    var schedules = state.snapshots().schedules();
    var due =
        schedules.directories().stream()
            .flatMap(id -> schedules.due(id, wall).stream())
            .findFirst();
    if (due.isPresent() && random.nextInt(4) == 0) {
      FilePath directory = due.get().directory();
      return due.get().expired().isPresent()
          ? new Operation.ExpireSnapshot(due.get().expired().get(), wall)
          : new CopyTree(
              call(),
              CopyTree.Kind.SCHEDULED_SNAPSHOT,
              directory,
              SnapshotApi.path(directory, "t" + wall),
              100,
              wall);
    }
    return switch (random.nextInt(19)) {
      case 12 -> new Operation.LockSnapshot(call(), someSnapshot(), 1_000L * random.nextInt(4));
      case 15, 16, 17 ->
          new Operation.ChangeSchedule(
              call(),
              writtenPath().parent(),
              SnapshotTiers.of(
                  new SnapshotSchedule(1_000, 2_000),
                  new SnapshotSchedule(3_000, 3_000L * random.nextInt(1, 4))),
              random.nextInt(4) == 0 ? OptionalLong.of(1_000) : OptionalLong.empty(),
              List.of(Operation.ChangeSchedule.Mode.values()).get(random.nextInt(3)),
              1_024);
      case 18 -> new Operation.AcknowledgeScheduleMove(call(), writtenPath().parent());
      case 13 ->
          new Operation.LockSchedule(
              call(), writtenPath().parent(), new SnapshotSchedule(1_000, 2_000), 1_000);
      case 14 ->
          new Operation.AdvanceLockClock(
              3, state.lockClock().millis() + 2_000, state.lastApplied());
      case 10 ->
          new Operation.SetSnapshotSchedule(
              call(),
              writtenPath().parent(),
              Optional.of(new SnapshotSchedule(1_000, 2_000)).filter(_ -> random.nextInt(4) > 0));
      case 11 -> new Operation.ExpireSnapshot(someSnapshot(), wall);
      case 0 -> new DeleteSnapshot(call(), someSnapshot(), wall);
      case 1 -> new RenameSnapshot(call(), someSnapshot(), NAMES[random.nextInt(4)], wall);
      case 2 -> {
        staged = copyTree(2);
        yield new StageCopy(staged);
      }
      case 3, 4 -> reserveCopy();
      default -> copyTree(100);
    };
  }

  private CopyTree copyTree(int slice) {
    List<CopyTree.Kind> kinds = List.of(CopyTree.Kind.values());
    CopyTree.Kind kind = kinds.get(random.nextInt(kinds.size()));
    FilePath source =
        switch (kind) {
          case SNAPSHOT, SCHEDULED_SNAPSHOT -> writtenPath().parent();
          case RESTORE -> someSnapshot();
          default -> random.nextBoolean() ? writtenPath() : path();
        };
    FilePath target =
        switch (kind) {
          case SNAPSHOT, SCHEDULED_SNAPSHOT -> SnapshotApi.path(source, NAMES[random.nextInt(4)]);
          case RESTORE -> source.parent().parent();
          default -> path();
        };
    return new CopyTree(call(), kind, source, target, slice, wall);
  }

  private FilePath someSnapshot() {
    var all = state.snapshots().list(state.access(Optional.empty()), FilePath.ROOT, true, "", 10);
    return all.isEmpty() ? path() : all.get(random.nextInt(all.size())).path();
  }

  /** The shared chunks of open files, as those files see them. */
  private List<ChunkEntry> sharedAndOpen() {
    return state.chunksAfter(new ChunkHandle(0), 1000).stream()
        .filter(state.references()::isImmutable)
        .flatMap(chunk -> state.references().of(chunk).stream().map(chunk::at))
        .filter(chunk -> !state.file(chunk.spec().file()).orElseThrow().openings().isEmpty())
        .toList();
  }

  private Operation reserveCopy() {
    List<ChunkEntry> shared = sharedAndOpen();
    if (shared.isEmpty()) {
      return new Operation.OpenForWrite(call(), writtenPath(), 0, wall, Optional.empty());
    }
    reservedCopy = new ChunkHandle(state.lastApplied() + 1);
    FileEntry file = state.file(shared.getFirst().spec().file()).orElseThrow();
    return new ReserveCopy(
        file.openings().getFirst().session(),
        state.servers().stream()
            .filter(server -> server.session().isPresent())
            .map(this::placement)
            .toList());
  }

  private Operation replaceChunk() {
    return sharedAndOpen().stream()
        .findFirst()
        .<Operation>map(chunk ->
            new ReplaceChunk(
                chunk.spec().file(),
                chunk.index(),
                chunk.handle(),
                chunk.seal().orElseThrow(),
                reservedCopy,
                chunk.active().members().stream().map(Member::server).toList(),
                chunk.handle().value() % 2 == 0))
        .orElse(new AbandonCopy(reservedCopy));
  }

  private long term() {
    return random.nextInt(4) == 0 ? 2 : 3;
  }

  // ---------------------------------------------------------------- servers and sessions

  private static ServerId server(int number) {
    return new ServerId("cs" + number);
  }

  private Operation register() {
    ServerId server = server(random.nextInt(SERVERS));
    long known = state.server(server).map(ServerEntry::incarnation).orElse(0L);
    long incarnation = Math.max(1, known + random.nextInt(4) - 1);
    return new Operation.RegisterServer(
        server,
        new Endpoints(
            new ServerAddress("10.0.0.1", 7000), new ServerAddress("example.org", 17_000)),
        "rack" + random.nextInt(3),
        incarnation,
        random.nextInt(20) == 0 ? 7 : incarnation * 31,
        new Lineage(known - random.nextInt(2), random.nextInt(3), random.nextInt(4) == 0),
        "boot" + random.nextInt(2),
        10_000_000_000L,
        List.of(disk(server), new DiskId(server.name() + "-second")),
        wall);
  }

  private static DiskId disk(ServerId server) {
    return new DiskId(server.name() + "-first");
  }

  private Operation serverOperation() {
    ServerId server = server(random.nextInt(SERVERS + 1));
    if (random.nextInt(3) == 0) {
      return new Operation.SetMaintenance(
          List.of(server), random.nextInt(1_000_000), 60_000L * random.nextInt(3));
    }
    return random.nextInt(4) == 0
        ? new Operation.RemoveServer(server)
        : new Operation.DrainServer(server, random.nextBoolean());
  }

  private List<SessionId> someSessions() {
    List<SessionId> some = new ArrayList<>();
    for (SessionEntry session : state.sessions()) {
      if (random.nextInt(6) == 0) {
        some.add(session.session());
      }
    }
    if (random.nextInt(10) == 0) {
      some.add(new SessionId(123_456));
    }
    return some;
  }

  private ClientCall call() {
    return call(new ClientId(-5, random.nextInt(CLIENTS)));
  }

  private ClientCall call(ClientId client) {
    long last = sequences.getOrDefault(client, 0L);
    long sequence = random.nextInt(8) == 0 && last > 0 ? last : last + 1;
    sequences.put(client, sequence);
    long floor = floors.getOrDefault(client, 1L);
    if (random.nextInt(3) == 0) {
      floor = Math.max(floor, sequence - random.nextInt(5));
      floors.put(client, floor);
    }
    long greeted = random.nextInt(20) == 0 ? 0 : state.lastApplied();
    RequestId id = new RequestId(client, sequence, floor, greeted);
    return wall % 16 == 0
        ? new ClientCall(
            id, 60_000_000_000L, wall % 64 == 0 ? 2 : 3, Optional.empty(), true, wall % 256 == 16)
        : new ClientCall(id, 60_000_000_000L, 0);
  }

  // ---------------------------------------------------------------- files

  private Operation changePath() {
    FilePath file = random.nextBoolean() ? path() : byId();
    String name = (wall % 3 == 0 ? "trusted." : "user.") + random.nextInt(2);
    Xattrs xattr = Xattrs.NONE.withApproved(name, new byte[] {(byte) wall});
    PathChange change =
        switch (random.nextInt(7)) {
          case 0, 1 -> new PathChange.SetXattr(xattr, random.nextInt(4) > 0, random.nextInt(4) > 0);
          case 2 -> new PathChange.RemoveXattr(name);
          case 3 -> new PathChange.CreateSymlink("../" + name);
          case 4, 5 -> new PathChange.Hold(random.nextInt(4) > 0);
          default -> {
            FilePath target = path();
            PublishOptions options =
                new PublishOptions(
                    Optional.empty(),
                    random.nextBoolean(),
                    xattr,
                    wall % 2 == 0,
                    ObjectLock.NONE,
                    0);
            yield new PathChange.Publish(
                target,
                random.nextBoolean(),
                state.exists(target) ? options.ifUnchanged(state.stat(target)) : options);
          }
        };
    return new Operation.ChangePath(call(), file, change, wall);
  }

  /** A path by the id of a recent inode, which may be deleted or gone. */
  private FilePath byId() {
    return FilePath.ofId(
        someEntry()
            .filter(_ -> random.nextBoolean())
            .map(chunk -> chunk.spec().file())
            .orElseGet(() -> new FileId(random.nextInt(60))));
  }

  private FilePath path() {
    if (random.nextInt(25) == 0) {
      return random.nextBoolean() ? byId() : byId().child(NAMES[random.nextInt(NAMES.length)]);
    }
    FilePath path = FilePath.ROOT;
    for (int depth = 1 + random.nextInt(3); depth > 0; depth--) {
      path = path.child(NAMES[random.nextInt(NAMES.length)]);
    }
    return random.nextInt(60) == 0 ? FilePath.ROOT : path;
  }

  private Operation ownerOrQuota() {
    FilePath path = FilePath.ROOT.child(NAMES[random.nextInt(3)]);
    return random.nextBoolean()
        ? new Operation.ChangePath(
            call(),
            path,
            new PathChange.SetOwner(
                Optional.of("etl"), random.nextBoolean() ? Optional.of("data") : Optional.empty()),
            wall)
        : new Operation.ChangePath(
            call(),
            path,
            new PathChange.SetQuota(
                new Quota(
                    (1L << random.nextInt(36)) - 2,
                    random.nextInt(12) - 1,
                    wall % 3 == 0 ? 1L << (wall % 28) : Quota.UNLIMITED)),
            0);
  }

  private FilePath trashedPath() {
    return state.trash(Optional.empty()).isEmpty()
        ? path()
        : state
            .trash(Optional.empty())
            .get(random.nextInt(state.trash(Optional.empty()).size()))
            .path();
  }

  private List<FileId> someFiles() {
    return List.of(new FileId(random.nextInt(40)), new FileId(random.nextInt(40)));
  }

  private List<Placement> placements() {
    List<Placement> places = new ArrayList<>();
    for (ServerEntry server : state.servers()) {
      if (random.nextInt(3) > 0) {
        places.add(placement(server));
      }
    }
    return places;
  }

  private Placement placement(ServerEntry server) {
    long incarnation = server.incarnation() + (random.nextInt(40) == 0 ? 1 : 0);
    return new Placement(
        server.server(),
        disk(server.server()),
        incarnation,
        server.session().orElse(new SessionId(0)));
  }

  private Operation create() {
    return new Operation.CreateFile(
        call(),
        path(),
        random.nextBoolean(),
        random.nextInt(30) == 0 ? 0 : 1 + random.nextInt(3),
        random.nextInt(30) == 0 ? 5 : 1L << (20 + random.nextInt(11)),
        anyDurability(),
        0644,
        choices(),
        random.nextInt(4) == 0 ? List.of() : placements(),
        wall,
        term());
  }

  private Operation reserve() {
    ClientCall call = call();
    reserver = call.id().client();
    firstReserved = state.lastApplied() + 2;
    return new Operation.ReserveChunks(call, random.nextInt(12), placements());
  }

  private Operation allowance(CacheSessionEntry session) {
    return new Operation.SetAllowance(
        session.session(),
        random.nextBoolean() ? FilePath.ROOT : FilePath.ROOT.child(NAMES[0]),
        Optional.of(new Delegating.Allowance(random.nextInt(1_000), random.nextInt(9)))
            .filter(_ -> random.nextInt(3) > 0));
  }

  private Operation delegatedChanges(CacheSessionEntry session) {
    List<Delegating.Step> steps = new ArrayList<>();
    for (int left = random.nextInt(5); left > 0; left--) {
      FileId id = new FileId(session.firstId().orElseThrow().value() + random.nextInt(20));
      SmallFiles.Change change = member();
      var inode = new Delegating.NewInode(id, "etl", "", wall - 1);
      steps.add(
          random.nextInt(3) == 0
              ? new Delegating.Step(
                  new Delegating.Rewrite(id, change.content(), wall, wall % 2 == 0),
                  wall,
                  Optional.empty())
              : new Delegating.Step(
                  change,
                  wall - random.nextInt(100_000),
                  Optional.of(inode)
                      .filter(_ -> change instanceof SmallFiles.Put || random.nextBoolean())));
    }
    var changes = new Delegating.Changes(session.session(), steps);
    return new Operation.WriteFiles(
        call(session.client()),
        new SmallFiles.Batch(List.of(changes), List.of(), false),
        "",
        wall,
        term());
  }

  private Operation writeFiles() {
    if (random.nextInt(4) == 0) {
      return state.cacheSessions().stream()
          .filter(session -> session.delegates() && session.client().equals(reserver))
          .findFirst()
          .map(session -> wall % 4 == 0 ? allowance(session) : delegatedChanges(session))
          .orElseGet(() ->
              new Operation.OpenCacheSession(
                  term(), reserver, "mount", wall, Optional.empty(), true));
    }
    List<SmallFiles.Change> changes = new ArrayList<>();
    for (int left = random.nextInt(5); left > 0; left--) {
      changes.add(random.nextInt(3) == 0 ? group() : member());
    }
    List<ChunkHandle> released =
        random.nextInt(5) == 0 ? List.of(new ChunkHandle(firstReserved)) : List.of();
    return new Operation.WriteFiles(
        random.nextInt(5) == 0 ? call() : call(reserver),
        new SmallFiles.Batch(changes, released, random.nextInt(10) == 0, marks()),
        random.nextInt(20) == 0 ? "full" : "",
        wall,
        term());
  }

  /** Takes nothing from {@link #random}, so the other operations of a seed do not depend on it. */
  private List<SmallFiles.WriterMark> marks() {
    return state.chunksAfter(new ChunkHandle(0), (int) (wall % 4)).stream()
        .map(chunk -> new SmallFiles.WriterMark(chunk.spec().file(), wall % 5, wall % 3 == 0))
        .toList();
  }

  /** A group whose changes are mostly at one path, so that they depend on each other. */
  private ChangeGroup group() {
    FilePath path = FilePath.ROOT.child(NAMES[random.nextInt(NAMES.length)]);
    List<SmallFiles.Change> members = new ArrayList<>();
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      SmallFiles.Change member = member();
      members.add(
          member instanceof PathChange.At at && random.nextBoolean()
              ? at.change().at(path)
              : member);
    }
    return new ChangeGroup(members);
  }

  private SmallFiles.Change member() {
    FilePath path = path();
    return switch (random.nextInt(35)) {
      case 33, 34 -> new PathChange.SetFileDefaults(fileDefaults()).at(existingEntry().parent());
      case 30, 31, 32 -> setAcl();
      case 27, 28, 29 -> versionChange();
      case 0, 1 ->
          new PathChange.Mkdir(random.nextInt(4) == 0, FileMode.withUmask(0777, 027)).at(path);
      case 2 ->
          new PathChange.Rename(
                  path(), List.of(PathChange.Rename.Mode.values()).get(random.nextInt(4)))
              .at(path);
      case 3 ->
          new PathChange.Delete(random.nextBoolean(), random.nextBoolean(), random.nextBoolean())
              .at(path);
      case 4 -> new PathChange.Restore().at(trashedPath());
      case 5 -> require(path).at(path);
      case 17 -> condition(existingEntry());
      case 6 -> inBatch(setAttributes());
      case 7 -> inBatch(ownerOrQuota());
      case 8, 9 -> inBatch(changePath());
      case 10, 11, 12 ->
          new PathChange.CreateLink(random.nextInt(8) == 0 ? byId() : existingEntry())
              .at(existingEntry().parent().child("link" + random.nextInt(3)));
      case 13 -> new PathChange.Exchange(existingEntry()).at(existingEntry());
      case 14 -> new PathChange.SetTimes(new ExactTimes(anyTime(), anyTime())).at(existingEntry());
      case 26 -> whiteout().at(existingEntry());
      case 15 -> new PathChange.HoldOpen().at(byId());
      case 16 ->
          new PathChange.Delete(true, random.nextBoolean(), false, wall % 3).at(existingEntry());
      default -> smallChange();
    };
  }

  private FileDefaults fileDefaults() {
    return new FileDefaults(random.nextInt(4), (long) random.nextInt(3) << 20, anyDurability());
  }

  private Optional<Choices> choices() {
    return random.nextBoolean()
        ? Optional.empty()
        : Optional.of(
            new Choices(random.nextBoolean(), random.nextBoolean(), random.nextBoolean()));
  }

  private static SmallFiles.Change condition(FilePath path) {
    return switch (path.text().length() % 4) {
      case 0 -> new PathChange.RequirePermissions(0755, Acl.NONE).at(path);
      case 1 ->
          new PathChange.RequirePermissions(0640, Acl.parse("u::6,u:etl:4,g::0,o::0,d:o::0"))
              .at(path);
      default -> new PathChange.RequireUnused().at(path);
    };
  }

  private SmallFiles.Change setAcl() {
    FilePath path = existingEntry();
    boolean inherited = random.nextBoolean();
    return new PathChange.SetAcl(aclEntries(), inherited ? aclEntries() : Optional.empty())
        .at(inherited ? path.parent() : path);
  }

  private Optional<List<AclEntry>> aclEntries() {
    String named = "u:etl:" + random.nextInt(8) + ",g:data:" + random.nextInt(8);
    return switch (random.nextInt(6)) {
      case 0 -> Optional.empty();
      case 1 -> Optional.of(List.of());
      case 2 -> Optional.of(Acl.entriesOf(random.nextInt(01000)));
      default -> Optional.of(AclSpec.parse(named).addTo(Acl.NONE, random.nextInt(01000)).access());
    };
  }

  private PathChange whiteout() {
    FilePath target = random.nextBoolean() ? existingEntry() : path();
    PathChange move =
        random.nextBoolean()
            ? new PathChange.Rename(
                target, List.of(PathChange.Rename.Mode.values()).get(random.nextInt(3)))
            : new PathChange.Publish(target, true, PublishOptions.NONE.withExpendable(true));
    var owner = new PathChange.SetOwner(Optional.of("ann"), Optional.of("staff"));
    return new PathChange.Whiteout(move, Optional.of(owner).filter(_ -> random.nextBoolean()));
  }

  /** Restores, purges or copies a trash entry, or copies what is in the tree. */
  private SmallFiles.Change versionChange() {
    var query = new Versions.Query(Versions.Listing.TRASH_BELOW, FilePath.ROOT, 0, "");
    List<Versions.Item> trash = state.versions(query, Optional.empty()).items();
    if (trash.isEmpty() || random.nextInt(3) == 0) {
      return new PathChange.CopyVersion(0, existingEntry(), random.nextBoolean(), true).at(path());
    }
    Versions.Store store = trash.get(random.nextInt(trash.size())).store();
    return switch (random.nextInt(4)) {
      case 0 -> new PathChange.RestoreEntry(store.entry(), random.nextBoolean()).at(store.root());
      case 1 -> new PathChange.PurgeEntry(store.entry()).at(store.root());
      default ->
          new PathChange.CopyVersion(
                  store.entry(), store.root(), random.nextBoolean(), random.nextBoolean())
              .at(random.nextBoolean() ? store.root() : path());
    };
  }

  /** Mostly a file. */
  private FilePath existingEntry() {
    FilePath path = FilePath.ROOT;
    do {
      List<FileStatus> entries = state.list(path, "", 20);
      if (entries.isEmpty()) {
        break;
      }
      path = entries.get(random.nextInt(entries.size())).path();
    } while (state.stat(path).isDirectory() && random.nextInt(6) > 0);
    return path;
  }

  private Optional<Instant> anyTime() {
    return Optional.of(Instant.ofEpochSecond(random.nextInt(), random.nextInt(1_000_000_000)))
        .filter(_ -> random.nextInt(3) > 0);
  }

  private PathChange require(FilePath path) {
    return new PathChange.Require(
        state.exists(path) ? state.lookUp(path) : new FileId(3),
        Optional.of(wall).filter(_ -> random.nextInt(4) == 0),
        Optional.of(Xattrs.NONE.with("user.0", new byte[1])).filter(_ -> random.nextInt(4) == 0));
  }

  private static SmallFiles.Change inBatch(Operation single) {
    var operation = (Operation.ChangePath) single;
    return operation.change().at(operation.path());
  }

  private SmallFiles.Change smallChange() {
    var create =
        new SmallFiles.Create(
                path(),
                random.nextBoolean(),
                random.nextInt(4),
                1 << 20,
                Durability.REPLICATED,
                0644)
            .withChoices(choices());
    var content =
        Optional.of(
                new SmallFiles.Content(
                    new ChunkHandle(firstReserved + random.nextInt(8)),
                    random.nextInt(30),
                    random.nextInt()))
            .filter(any -> random.nextInt(4) > 0);
    Operation.CloseFile close = (Operation.CloseFile) close();
    return switch (random.nextInt(3)) {
      case 0 -> create;
      case 1 ->
          new SmallFiles.Close(
              close.file(),
              close.openNumber(),
              content,
              close.publication(),
              false,
              close.writtenMillis());
      default ->
          new SmallFiles.Put(
              create, content, random.nextBoolean(), Optional.of(wall - 5), PublishOptions.NONE);
    };
  }

  private boolean hasAwaitedSpare() {
    return state.spares().stream()
        .flatMap(handle -> state.spare(handle).stream())
        .anyMatch(spare -> !spare.lease().revoked() && state.isAwaited(spare));
  }

  private Operation spareOperation() {
    var spare =
        state.spares().stream()
            .flatMap(handle -> state.spare(handle).stream())
            .filter(one -> !one.lease().revoked())
            .reduce((_, newer) -> newer)
            .filter(one -> state.isAwaited(one) || wall % 3 == 0);
    Optional<FileEntry> file =
        spare.flatMap(one -> state.file(one.chunk().spec().file())).or(this::someOpenFile);
    Optional<ChunkEntry> last =
        file.filter(f -> !f.chunks().isEmpty()).flatMap(f -> state.chunk(f.chunks().getLast()));
    if (last.isEmpty()) {
      return addChunk();
    }
    var call = callOfOpener(file.get());
    return spare.isEmpty()
        ? new Operation.AllocateSpare(call, file.get().file(), last.get().handle(), placements())
        : new Operation.AttachSpare(
            call,
            file.get().file(),
            spare.get().chunk().handle(),
            someSeal(last.get()).orElse(new ChunkSeal(9, 9, 9)),
            wall % 5 != 0,
            wall);
  }

  private Operation addChunk() {
    Optional<FileEntry> file = someOpenFile();
    int count = file.map(f -> f.chunks().size()).orElse(0);
    Optional<ChunkEntry> last =
        file.filter(f -> count > 0).flatMap(f -> state.chunk(f.chunks().getLast()));
    return new Operation.AddChunk(
        file.map(this::callOfOpener).orElseGet(this::call),
        file.map(FileEntry::file).orElse(new FileId(random.nextInt(30))),
        count - 1 - (random.nextInt(6) == 0 ? 1 : 0),
        last.flatMap(this::someSeal),
        placements(),
        wall,
        (int) (wall % 3) * 1_000);
  }

  /** The right one, none at all as in format 1, or another. */
  private ChunkHandle sealedChunk(ChunkEntry last) {
    int chance = random.nextInt(8);
    return chance == 0
        ? new ChunkHandle(0)
        : chance == 1 ? new ChunkHandle(1 + random.nextInt(30)) : last.handle();
  }

  private Operation close() {
    Optional<FileEntry> file = someOpenFile();
    Optional<ChunkEntry> last =
        file.filter(f -> !f.chunks().isEmpty()).flatMap(f -> state.chunk(f.chunks().getLast()));
    return new Operation.CloseFile(
        file.map(this::callOfOpener).orElseGet(this::call),
        file.map(FileEntry::file).orElse(new FileId(random.nextInt(30))),
        file.filter(f -> !f.openings().isEmpty())
            .map(f -> f.openings().getFirst().openNumber())
            .orElse(5L),
        last.flatMap(
            chunk -> someSeal(chunk).map(seal -> new SealedChunk(sealedChunk(chunk), seal))),
        random.nextInt(8) == 0
            ? Optional.of(
                new Publication(
                    path(),
                    random.nextBoolean(),
                    random.nextBoolean() ? Optional.of(wall) : Optional.empty(),
                    PublishOptions.NONE))
            : Optional.empty(),
        random.nextInt(6) == 0,
        wall,
        random.nextInt(4) == 0 ? Optional.of(wall - 3) : Optional.empty());
  }

  private Optional<FileEntry> someOpenFile() {
    List<FileId> open = new ArrayList<>();
    for (SessionEntry session : state.sessions()) {
      open.addAll(state.openFiles(session.session()));
    }
    return open.isEmpty() ? Optional.empty() : state.file(open.get(random.nextInt(open.size())));
  }

  private ClientCall callOfOpener(FileEntry file) {
    for (Opening opening : file.openings()) {
      Optional<ClientId> client = state.session(opening.session()).flatMap(SessionEntry::client);
      if (client.isPresent()) {
        long sequence = sequences.merge(client.get(), 1L, Long::sum);
        long floor = Math.max(1, sequence - random.nextInt(5));
        floor = floors.merge(client.get(), floor, Math::max);
        return new ClientCall(
            new RequestId(client.get(), Math.max(sequence, floor), floor, state.lastApplied()),
            60_000_000_000L,
            0);
      }
    }
    return call();
  }

  private Operation hdfsOperation() {
    return switch (random.nextInt(6)) {
      case 0 -> new Operation.OpenExclusive(call(), writtenPath(), wall);
      case 1 -> new Operation.RecoverLease(call(), writtenPath());
      case 2, 3 -> new Operation.Concat(call(), writtenPath(), List.of(writtenPath()), wall, true);
      default ->
          new Operation.ChangePath(
              call(),
              path(),
              new PathChange.Rename(
                  path(), random.nextBoolean() ? RenameMode.OVERWRITE : RenameMode.INTO_DIRECTORY),
              wall);
    };
  }

  private FilePath writtenPath() {
    return someEntry().flatMap(chunk -> state.path(chunk.spec().file())).orElseGet(this::path);
  }

  private Operation truncate() {
    FileId file = someEntry().map(chunk -> chunk.spec().file()).orElse(new FileId(1));
    return switch (random.nextInt(4)) {
      case 0 ->
          new Operation.MakeHole(
              call(), file, new HoleChange.Extend(random.nextInt(3 << 20)), wall);
      case 1 ->
          new Operation.MakeHole(
              call(), file, new HoleChange.Punch(random.nextInt(2), 1 << 20), wall);
      default -> new Operation.Truncate(call(), file, random.nextInt(3), wall % 4 == 0, wall);
    };
  }

  private Operation setAttributes() {
    return new Operation.ChangePath(
        call(),
        path(),
        new PathChange.SetAttributes(
            random.nextBoolean() ? Optional.of(random.nextInt(5)) : Optional.empty(),
            random.nextBoolean() ? Optional.of(0600) : Optional.empty(),
            random.nextBoolean() ? Optional.of(wall - 5) : Optional.empty()),
        wall);
  }

  // ---------------------------------------------------------------- chunks

  private Optional<ChunkHandle> someChunk() {
    List<ChunkHandle> pending = state.pendingReconfigurations();
    if (!pending.isEmpty() && random.nextBoolean()) {
      return Optional.of(pending.get(random.nextInt(pending.size())));
    }
    List<ChunkEntry> all = state.chunksAfter(new ChunkHandle(0), 1000);
    return all.isEmpty()
        ? Optional.empty()
        : Optional.of(all.get(random.nextInt(all.size())).handle());
  }

  private Optional<ChunkEntry> someEntry() {
    return someChunk().flatMap(state::chunk);
  }

  private Optional<ChunkSeal> someSeal(ChunkEntry chunk) {
    if (chunk.seal().isPresent() && random.nextInt(4) > 0) {
      return chunk.seal();
    }
    serial++;
    return random.nextInt(5) == 0 ? Optional.empty() : Optional.of(newSeal(chunk));
  }

  private ChunkSeal newSeal(ChunkEntry chunk) {
    serial++;
    long length = chunk.seal().map(ChunkSeal::lengthBytes).orElse((long) random.nextInt(1000));
    return new ChunkSeal(chunk.active().firstSerial() + serial, length, random.nextInt());
  }

  private Operation begin() {
    Optional<ChunkEntry> chunk = someEntry();
    ReconfigurationReason[] reasons = ReconfigurationReason.values();
    boolean sealed = chunk.map(ChunkEntry::isSealed).orElse(false);
    boolean revoke = random.nextBoolean();
    return new Operation.BeginReconfiguration(
        chunk.map(ChunkEntry::handle).orElse(new ChunkHandle(3)),
        chunk.map(ChunkEntry::lastVersion).orElse(1L) + (random.nextInt(10) == 0 ? 2 : 1),
        sealed ? ReconfigurationReason.REOPEN : reasons[random.nextInt(reasons.length)],
        revoke,
        !sealed && random.nextInt(3) == 0,
        random.nextInt(3) == 0 ? chunk.flatMap(this::someSeed) : Optional.empty());
  }

  private Optional<Seed> someSeed(ChunkEntry chunk) {
    List<Member> members = chunk.active().members();
    ServerId server = members.get(random.nextInt(members.size())).server();
    return state.server(server).map(entry -> new Seed(server, entry.incarnation()));
  }

  private Operation recover() {
    ChunkEntry chunk = someEntry().orElse(null);
    if (chunk == null || chunk.pending().isEmpty()) {
      return new Operation.RecoverReconfiguration(
          new ChunkHandle(9), 2, new Seed(server(1), 1), List.of());
    }
    Optional<Seed> seed = chunk.pending().get().seed().or(() -> someSeed(chunk));
    List<Participant> targets = new ArrayList<>();
    List<Member> candidates = new ArrayList<>(chunk.active().members());
    chunk.learners().stream().map(Learner::member).forEach(candidates::add);
    for (Member member : candidates) {
      Optional<ServerEntry> server = state.server(member.server());
      boolean isSeed = seed.filter(s -> s.server().equals(member.server())).isPresent();
      if (server.isPresent() && server.get().session().isPresent() && !isSeed) {
        targets.add(new Participant(member, server.get().incarnation()));
      }
    }
    return new Operation.RecoverReconfiguration(
        chunk.handle(),
        chunk.pending().get().version(),
        seed.orElse(new Seed(server(0), 1)),
        targets);
  }

  private List<Participant> started(ChunkEntry chunk) {
    List<Participant> members = new ArrayList<>(chunk.pending().orElseThrow().targets());
    chunk
        .pending()
        .orElseThrow()
        .seed()
        .ifPresent(seed ->
            chunk
                .active()
                .memberAt(seed.server())
                .ifPresent(
                    member -> members.addFirst(new Participant(member, seed.incarnation()))));
    return members;
  }

  private Operation activate() {
    ChunkEntry chunk = someEntry().orElse(null);
    if (chunk == null || chunk.pending().isEmpty()) {
      return new Operation.Activate(new ChunkHandle(9), 2, new SessionId(1), List.of(), 1, 1);
    }
    List<Participant> members = started(chunk);
    Optional<SessionId> session =
        members.isEmpty()
            ? Optional.empty()
            : state.server(members.getFirst().member().server()).flatMap(ServerEntry::session);
    serial++;
    return new Operation.Activate(
        chunk.handle(),
        chunk.pending().get().version(),
        session.orElse(new SessionId(0)),
        members,
        serial,
        1 + random.nextInt(2));
  }

  private Operation seal() {
    ChunkEntry chunk = someEntry().orElse(null);
    if (chunk == null) {
      return new Operation.SealChunk(
          new ChunkHandle(9), 2, new ChunkSeal(1, 1, 1), List.of(), 1, 1, wall);
    }
    boolean pending = chunk.pending().isPresent() && random.nextBoolean();
    ChunkSeal seal = newSeal(chunk);
    return new Operation.SealChunk(
        chunk.handle(),
        pending ? chunk.pending().get().version() : chunk.active().version(),
        seal,
        pending ? started(chunk) : List.of(),
        pending ? seal.serial() - 1 : 0,
        1,
        wall);
  }

  private Operation leaseOperation() {
    // Revoked leases are rare, and only they can expire.
    ChunkEntry chunk =
        state.leases().stream()
            .flatMap(handle -> state.chunk(handle).stream())
            .filter(entry -> entry.lease().orElseThrow().revoked())
            .findFirst()
            .or(this::someEntry)
            .orElse(null);
    if (chunk == null || chunk.lease().isEmpty()) {
      return new Operation.EndLeases(0, List.of());
    }
    LeaseId lease =
        new LeaseId(
            chunk.handle(),
            chunk.lease().get().version() + (random.nextInt(5) == 0 ? 1 : 0),
            chunk.lease().get().session());
    return switch (random.nextInt(6)) {
      case 0 -> new Operation.RevokeLease(lease);
      case 1 -> new Operation.EndLeases(random.nextBoolean() ? 0 : term(), List.of(lease));
      case 2 -> new Operation.ExpireRevocation(term(), lease);
      default ->
          chunk.lease().get().revoked()
              ? new Operation.ExpireRevocation(term(), lease)
              : new Operation.RevokeLease(lease);
    };
  }

  private Operation order() {
    Optional<ChunkHandle> chunk = someChunk();
    List<ServerEntry> servers = state.servers();
    if (chunk.isEmpty() || servers.isEmpty()) {
      return new Operation.Barrier();
    }
    ServerEntry server = servers.get(random.nextInt(servers.size()));
    Optional<ReplicaId> replaces =
        state
            .chunk(chunk.get())
            .filter(entry -> entry.pending().isPresent())
            .flatMap(entry -> entry.active().memberAt(server.server()))
            .map(Member::replica);
    return new Operation.OrderReplica(
        term(),
        chunk.get(),
        placement(server),
        replaces,
        state.chunk(chunk.get()).filter(ChunkEntry::isSealed).isPresent());
  }

  private Operation recordStop() {
    ServerId server = server(random.nextInt(SERVERS + 1));
    return new Operation.RecordStop(
        server, state.server(server).map(ServerEntry::incarnation).orElse(1L), wall);
  }

  private Operation recordRebalance() {
    return new Operation.RecordRebalance(
        3,
        Optional.of(random.nextInt(SERVERS + 1))
            .filter(n -> n > 0)
            .map(n -> new Rebalance.Settings(n, 1024L * n)));
  }

  private Operation readmit() {
    Optional<ChunkEntry> chunk = someEntry();
    ChunkHandle handle = chunk.map(ChunkEntry::handle).orElse(new ChunkHandle(9));
    ServerId server = server(random.nextInt(SERVERS));
    return new Operation.ReadmitReplica(
        term(),
        handle,
        chunk.map(one -> one.active().version()).orElse(1L),
        new Operation.Participant(
            new Member(server, disk(server), new ReplicaId(handle.value())),
            state.server(server).map(ServerEntry::incarnation).orElse(1L)));
  }

  private Operation join() {
    List<ChunkHandle> learning =
        state.chunksAfter(new ChunkHandle(0), 100_000).stream()
            .filter(one -> !one.learners().isEmpty())
            .map(ChunkEntry::handle)
            .toList();
    if (learning.isEmpty()) {
      return new Operation.JoinReplica(new ChunkHandle(9), server(1), new ReplicaId(1), 1, 10, 20);
    }
    ChunkEntry chunk = state.chunk(learning.get(random.nextInt(learning.size()))).orElseThrow();
    Member learner = chunk.learners().getFirst().member();
    return new Operation.JoinReplica(
        chunk.handle(),
        learner.server(),
        learner.replica(),
        state.server(learner.server()).map(ServerEntry::incarnation).orElse(0L),
        chunk.seal().map(ChunkSeal::lengthBytes).orElse(0L),
        chunk.seal().map(ChunkSeal::checksum).orElse(0));
  }

  private Operation remove() {
    ChunkEntry chunk = someEntry().orElse(null);
    if (chunk == null) {
      return new Operation.RemoveReplica(term(), new ChunkHandle(9), server(1), new ReplicaId(1));
    }
    Member member =
        chunk.learners().isEmpty() || random.nextBoolean()
            ? chunk.active().members().getLast()
            : chunk.learners().getFirst().member();
    return new Operation.RemoveReplica(term(), chunk.handle(), member.server(), member.replica());
  }

  /** The record classes that implement this sealed type. */
  public static List<Class<?>> kinds(Class<?> type) {
    return type.isRecord()
        ? List.of(type)
        : Arrays.stream(type.getPermittedSubclasses())
            .flatMap(sub -> kinds(sub).stream())
            .distinct()
            .toList();
  }

  private LockRange lockRange() {
    long first = random.nextInt(8);
    long last = random.nextBoolean() ? Long.MAX_VALUE : first + random.nextInt(4);
    LockRange.Mode mode = List.of(LockRange.Mode.values()).get(random.nextInt(3));
    return new LockRange(random.nextInt(3) - 1, random.nextInt(100), mode, first, last);
  }

  private Operation lockOperation() {
    if (wall % 7 == 0 && RuleChange.CLIENT_EVICTION.appliesAt(state.featureLevel())) {
      return new Operation.BeginEviction(new ClientKey(1 + wall % 3));
    }
    List<LockTable.Session> sessions = state.locks().sessions();
    if (sessions.size() < 2) {
      return new Operation.OpenLockSession(
          "été",
          5_000_000_000L,
          random.nextBoolean(),
          Optional.empty(),
          Optional.of(new ClientKey(wall))
              .filter(_ ->
                  wall % 2 == 1 && RuleChange.CLIENTS_OF_LOCKS.appliesAt(state.featureLevel())));
    }
    List<LockUpdate> changes = new ArrayList<>();
    for (int left = 1 + random.nextInt(4); left > 0; left--) {
      SessionId session = sessions.get(random.nextInt(sessions.size())).id();
      String name = NAMES[random.nextInt(2)];
      ClaimId claim = new ClaimId(session, wall + random.nextInt(10));
      Optional<LockTable.Claim> holder = state.locks().holder(name);
      changes.add(
          switch (random.nextInt(13)) {
            case 10, 11, 12 -> new LockUpdate.SetRange(new RangeRequest(claim, name, lockRange()));
            case 0 -> new LockUpdate.EndSession(session);
            case 9 ->
                RuleChange.CLIENTS_OF_LOCKS.appliesAt(state.featureLevel())
                    ? new LockUpdate.SetClient(session, new ClientKey(1 + wall % 3))
                    : new LockUpdate.Elapsed(session, 0);
            case 1 -> new LockUpdate.Elapsed(session, random.nextInt(1_000));
            case 2 -> new LockUpdate.Revoke(name, holder.map(LockTable.Claim::token).orElse(0L));
            case 3, 4 ->
                new LockUpdate.Release(name, holder.map(LockTable.Claim::id).orElse(claim));
            default ->
                new LockUpdate.Acquire(
                    new LockRequest(claim, name, "v" + left, random.nextInt(4) > 0));
          });
    }
    return new Operation.UpdateLocks(term(), changes, wall);
  }

  private Durability anyDurability() {
    return List.of(Durability.values()).get(random.nextInt(Durability.values().length));
  }
}
