package io.leasefs.cluster.security;

import static io.leasefs.common.error.ErrorCode.PERMISSION;
import static io.leasefs.common.error.ErrorCode.STALE_VERSION;
import static io.leasefs.common.error.ErrorCode.UNKNOWN_SESSION;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.ClassPath;
import io.grpc.ServiceDescriptor;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.MasterServiceGrpc;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Calls each RPC that names a session, lock, reservation, id or handle with another's. */
class OwnershipTest {
  /**
   * Greet, Announce and ReportActivity change no entry of another identity's client, and each call
   * in a batch is checked by itself. GetChecksums does not fail for a file that the caller may not
   * read, but leaves its checksum out. {@code ClientCommandsTest} checks what users learn of
   * clients.
   */
  private static final String NAME_NO_OWNED_OBJECT =
      """
      ListMirrors OfferCalls CountSpace GetChecksums ListKeyVersions ListChanges FollowChanges
      Announce ReportActivity GetActivity ListClients GetClient FileHolders
      Greet Stat List Usage ListTrash ListVersions IsFileClosed CheckAccess GetQuota OpenLockSession
      GetLock ListLocks Status Nodes ListMasters WhoAmI Offer OfferData Probe Calls ListSnapshots
      DiffSnapshots CompareDirectories ListSnapshotSchedules ListSchedules
      """;

  /** {@link RpcAccessTest} refuses these to users, and to servers that give another's name. */
  private static final String NOT_FOR_USERS =
      """
      ChangeMirror ReportMirror TakeTicket PermitAcknowledgement
      SetQuota Drain RemoveNode Leases Chunk Why Events Check RaiseGeneration Quarantined
      AcceptMixedFiles ClientLeases SetErasurePolicy ErasurePolicies Reconstruction FindReservation
      DeleteQuarantined CacheHolders Rebalance MoveLease AddMaster RemoveMaster TransferLeader
      CreateBackup ReadBackup ListRevoked SetRevoked EvictClient Register Heartbeat Peer Copy ServerEvents Fault
      Scrub ChangeDisk DescribeHost ReadClock ListRegistered CheckLinks ProbeLinks
      Space GetStatistics GetCopyRate SetCopyRate FinalizeUpgrade SetMaintenance CheckStop
      MeasureDisks MatchDirectories FindSharers
      """;

  private static final FilePath PATH = new FilePath("/shared/new");
  private static final ClientId OWNER_ID = new ClientId(1, 1);
  private static final ClientId OTHER_ID = new ClientId(2, 2);
  private static final long TIMEOUT_NANOS = SECONDS.toNanos(30);

  // The owner's objects, and a chunkserver's session.
  private static MasterApi owner;
  private static OpenFile secret;
  private static OpenFile readable;
  private static OpenFile writable;
  private static SmallFiles.Reservation reservation;
  private static SessionId lockSession;
  private static long lockToken;
  private static SessionId serverSession;

  // The other user's connections.
  private static MasterApi master;
  private static ChunkApi chunkServer;

  private static long sequence;

  private record Attempt(
      String rpc, String object, ErrorCode refusal, Supplier<CompletableFuture<?>> call) {}

  private final List<Attempt> attempts = new ArrayList<>();

  OwnershipTest() {
    addRequestIds();
    addSessions();
    addOpenings();
    addHandles();
    addReservations();
    add("RevokeLock", "lock", () -> master.revokeLock("job", lockToken));
    add("OpenDelegationSession", "client id", () -> master.openDelegationSession(OWNER_ID, "job"));
    add("OpenCacheSession", "client id", () -> master.openCacheSession(OWNER_ID, "job", 1));
  }

  private void addRequestIds() {
    var attributes =
        new MasterApi.Attributes(Optional.empty(), Optional.of(0600), Optional.empty());
    withRequestId("Create", id -> master.create(id, newFile(PATH, 0644), Locality.UNKNOWN));
    withRequestId("OpenForWrite", id -> master.openForWrite(id, path(writable), 0));
    withRequestId("OpenExclusive", id -> master.openExclusive(id, path(writable)));
    withRequestId("RecoverLease", id -> master.recoverLease(id, path(writable)));
    withRequestId(
        "AddChunk",
        id -> master.addChunk(id, file(writable), -1, Optional.empty(), 0, Locality.UNKNOWN));
    withRequestId("Truncate", id -> master.truncate(id, file(writable), 0, false));
    withRequestId(
        "AllocateSpare",
        id -> master.allocateSpare(id, file(writable), new ChunkHandle(1), Locality.UNKNOWN));
    withRequestId(
        "AttachSpare",
        id -> master.attachSpare(id, file(writable), new ChunkHandle(1), new ChunkSeal(1, 1, 0)));
    withRequestId("MakeHole", id -> master.makeHole(id, file(writable), HoleChange.MARK));
    withRequestId("Close", id -> close(id, file(writable), 0));
    withRequestId("Concat", id -> master.concat(id, path(writable), List.of(PATH)));
    withRequestId("Mkdir", id -> master.mkdir(id, PATH, false, 0755));
    withRequestId("Rename", id -> master.rename(id, path(writable), PATH, false));
    withRequestId("Move", id -> master.move(id, path(writable), PATH, RenameMode.OVERWRITE));
    withRequestId("Delete", id -> master.delete(id, PATH, false, false));
    withRequestId("Restore", id -> master.restore(id, PATH));
    withRequestId("EmptyTrash", id -> master.emptyTrash(id, 0));
    withRequestId("SetAttributes", id -> master.setAttributes(id, PATH, attributes));
    withRequestId("SetOwner", id -> master.setOwner(id, PATH, Optional.empty(), Optional.empty()));
    withRequestId(
        "ChangePath", id -> master.changePath(id, PATH, new PathChange.CreateSymlink("x")));
    withRequestId("CreateSnapshot", id -> master.createSnapshot(id, PATH, "a"));
    withRequestId("DeleteSnapshot", id -> master.deleteSnapshot(id, PATH, "a"));
    withRequestId("RenameSnapshot", id -> master.renameSnapshot(id, PATH, "a", "b"));
    withRequestId(
        "SetSnapshotSchedule", id -> master.setSnapshotSchedule(id, PATH, Optional.empty()));
    withRequestId("LockSnapshot", id -> master.lockSnapshot(id, PATH, "a", 1_000));
    withRequestId(
        "LockSnapshotSchedule",
        id -> master.lockSnapshotSchedule(id, PATH, new SnapshotSchedule(1_000, 1_000), 1_000));
    SnapshotTiers tiers = SnapshotTiers.of(new SnapshotSchedule(1_000, 1_000));
    withRequestId(
        "ChangeSchedule",
        id ->
            master.changeSchedule(
                new SnapshotApi.ScheduleChange(id, PATH, tiers, OptionalLong.empty(), false)));
    withRequestId(
        "AcknowledgeScheduleMove",
        id -> master.acknowledgeScheduleMove(new SnapshotApi.ScheduleMove(id, PATH)));
    withRequestId("RestoreSnapshot", id -> master.restoreSnapshot(id, PATH, "a"));
    withRequestId("Clone", id -> master.cloneTree(id, path(writable), PATH, CloneMode.CREATE));
    withRequestId(
        "ReserveChunks", id -> master.reserveChunks(id, 1, 1, List.of(), Locality.UNKNOWN));
    withRequestId(
        "WriteFiles",
        id -> master.writeFiles(id, new SmallFiles.Batch(List.of(), List.of(), true)));
  }

  private void addSessions() {
    withSessions("Renew", session -> master.renew(OWNER_ID, session, Optional.empty()));
    withSessions("RenewLockSession", session -> master.renewLockSession(session, Optional.empty()));
    withSessions("CloseLockSession", session -> master.closeLockSession(session));
    withSessions("AcquireLock", session -> master.acquireLock(lock(session), 0));
    LockRange range = new LockRange(1, 1, LockRange.Mode.SHARED, 0, 0);
    withSessions(
        "SetRangeLock",
        session -> master.setRangeLock(new RangeRequest(new ClaimId(session, 9), "job", range)));
    withSessions("TestRangeLock", session -> master.testRangeLock(session, "job", range, 0));
    withSessions("ReleaseLock", session -> master.releaseLock("job", new ClaimId(session, 1)));
    withSessions(
        "GetChunkToken",
        session -> master.chunkToken(new Request(Access.WRITE, handle(writable), session.value())));
    withCacheSessions(
        "RenewCacheSession", (api, session) -> api.renewCacheSession(session, 0, Optional.empty()));
    withCacheSessions("CloseCacheSession", MasterApi::closeCacheSession);
    withCacheSessions("CacheList", (api, session) -> api.cacheList(session, FilePath.ROOT, "", 1));
    withCacheSessions(
        "CacheWriteFiles", (api, session) -> cacheWriteFiles(api, next(OTHER_ID), session));
    var unknown =
        new Caching.Session(
            new SessionId(1), OTHER_ID, 1, 0, /* cooperative= */ false, /* knowsAcls= */ false);
    withRequestId("CacheWriteFiles", id -> cacheWriteFiles(master, id, unknown));
    withCacheSessions(
        "RequestAllowance", (api, session) -> api.requestAllowance(session, FilePath.ROOT));
    withCacheSessions("Delegate", (api, session) -> api.delegate(session, FilePath.ROOT));
    withCacheSessions("CacheLookup", (api, session) -> api.cacheLookup(session, FilePath.ROOT, 0));
  }

  /** The caller could open this file itself, but has not. */
  private void addOpenings() {
    add("GetOpening", "opening", () -> master.getOpening(file(writable), writable.openNumber()));
    add(
        "LocateWrite",
        "opening",
        () -> master.locateWrite(file(writable), writable.openNumber(), 0));
    add("Close", "opening", () -> close(next(OTHER_ID), file(writable), writable.openNumber()));
    add(
        "WriteFiles",
        "opening",
        () ->
            change(
                new SmallFiles.Close(
                    file(writable),
                    writable.openNumber(),
                    Optional.empty(),
                    Optional.empty(),
                    /* exclusive= */ false,
                    Optional.empty())));
    add(
        "AddChunk",
        "open file",
        UNKNOWN_SESSION,
        () ->
            master.addChunk(
                next(OTHER_ID), file(writable), -1, Optional.empty(), 0, Locality.UNKNOWN));
    add(
        "AllocateSpare",
        "open file",
        UNKNOWN_SESSION,
        () ->
            master.allocateSpare(
                next(OTHER_ID), file(writable), new ChunkHandle(1), Locality.UNKNOWN));
    add(
        "AttachSpare",
        "open file",
        UNKNOWN_SESSION,
        () ->
            master.attachSpare(
                next(OTHER_ID), file(writable), new ChunkHandle(1), new ChunkSeal(1, 1, 0)));
    add(
        "Truncate",
        "open file",
        UNKNOWN_SESSION,
        () -> master.truncate(next(OTHER_ID), file(writable), 0, false));
    add(
        "MakeHole",
        "open file",
        UNKNOWN_SESSION,
        () -> master.makeHole(next(OTHER_ID), file(writable), HoleChange.MARK));
  }

  private void addHandles() {
    add(
        "ChangePath",
        "file id",
        () ->
            master.changePath(
                next(OTHER_ID), FilePath.ofId(file(secret)), new PathChange.Hold(true)));
    add(
        "Clone",
        "file id",
        () ->
            master.cloneTree(next(OTHER_ID), FilePath.ofId(file(secret)), PATH, CloneMode.CREATE));
    add("Layout", "file id", () -> master.layout(file(secret), 0, 1));
    add("ChunkLayout", "handle", () -> master.chunkLayout(handle(secret), 0, 0));
    add("ChunkLayout", "handle, waiting", () -> master.chunkLayout(handle(secret), 0, 1));
    add(
        "ReportDamaged",
        "handle",
        () -> master.reportDamaged(handle(secret), new ServerId("cs1"), 0));
    add("ReportSilent", "readable chunk", () -> master.reportSilent(handle(readable), 1, true));
    for (Access access : List.of(Access.READ, Access.STATUS, Access.WRITE)) {
      add(
          "GetChunkToken",
          "handle, " + access,
          () -> master.chunkToken(new Request(access, handle(secret))));
    }
    withTokens(
        "Read",
        server ->
            server.read(
                new ChunkApi.ReadRequest(
                    handle(secret), 1, Optional.empty(), 0, 1, ReadMode.STALE_OK),
                _ -> {}));
    withTokens("Inspect", server -> server.inspect(handle(secret), true));
    withTokens(
        "Sync", server -> server.sync(handle(secret), 1, Optional.empty(), ChunkPosition.NONE));
    withTokens("Mutate", OwnershipTest::sealInOwnersSession);
  }

  private void addReservations() {
    add("GetChunkToken", "reservation", () -> master.chunkToken(storeRequest()));
    add(
        "WriteFiles",
        "reservation",
        STALE_VERSION,
        () ->
            change(
                new SmallFiles.Put(
                    new SmallFiles.Create(PATH, false, 1, 0, Durability.REPLICATED, 0644),
                    Optional.of(new SmallFiles.Content(reservation.firstChunk(), 1, 0)),
                    false,
                    Optional.empty(),
                    PublishOptions.NONE)));
    withTokens(
        "StoreChunks",
        server -> {
          ChunkSpec spec =
              new ChunkSpec(
                  reservation.firstChunk(),
                  reservation.firstFile(),
                  1 << 20,
                  Durability.REPLICATED);
          return server.storeChunks(
              reservation.targets().getFirst().disk(),
              List.of(new SmallFiles.Chunk(spec, 0, ByteBuffer.allocate(1), /* sync= */ false)),
              List.of());
        });
  }

  @Test
  void everyRpcIsInTheTable() throws Exception {
    List<String> declared = new ArrayList<>();
    for (var type :
        ClassPath.from(MasterServiceGrpc.class.getClassLoader())
            .getTopLevelClassesRecursive("io.leasefs.proto")) {
      if (type.getName().endsWith("Grpc")) {
        var service =
            (ServiceDescriptor) type.load().getMethod("getServiceDescriptor").invoke(null);
        service.getMethods().forEach(method -> declared.add(method.getBareMethodName()));
      }
    }
    List<String> listed = new ArrayList<>(attempts.stream().map(Attempt::rpc).distinct().toList());
    listed.addAll(List.of((NAME_NO_OWNED_OBJECT + NOT_FOR_USERS).split("\\s+")));
    assertThat(listed).containsExactlyInAnyOrderElementsOf(declared);
  }

  @Nested
  @Tag("slow")
  class OnASecureCluster {
    private static final Identity OTHER = new Identity("analyst", Role.USER);

    private static MiniCluster cluster;
    private static LeaseFs admin;
    private static RemoteNetwork ownerNetwork;
    private static RemoteNetwork otherNetwork;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
      cluster =
          MiniCluster.start(
              MiniConfig.in(directory, 1, List.of("--replication", "1"), List.of())
                  .withSecure(true)
                  .withJvmFlags("-XX:TieredStopAtLevel=1"));
      admin = cluster.connect();
      admin.mkdir("/shared", false, 0777);
      ownerNetwork = network(new Identity("etl", Role.USER));
      otherNetwork = network(OTHER);
      owner = ownerNetwork.master(cluster.masterAddress());
      master = otherNetwork.master(cluster.masterAddress());
      chunkServer = otherNetwork.chunkServer(cluster.chunkServers().getFirst().address());
      secret = create("/shared/secret", 0600);
      readable = create("/shared/readable", 0644);
      writable = create("/shared/writable", 0666);
      reservation = owner.reserveChunks(next(OWNER_ID), 1, 1, List.of(), Locality.UNKNOWN).join();
      lockSession =
          owner.openLockSession("job", SECONDS.toNanos(600), false, Optional.empty()).join();
      lockToken = owner.acquireLock(lock(lockSession), 0).join();
      serverSession = LeaseFs.join(admin.admin().nodes()).getFirst().session();
    }

    @AfterAll
    static void stop() {
      ownerNetwork.close();
      otherNetwork.close();
      admin.close();
      cluster.close();
    }

    @TestFactory
    Stream<DynamicTest> anothersObjectIsRefused() {
      return DynamicTest.stream(
          attempts.stream(),
          attempt -> attempt.rpc() + ": " + attempt.object(),
          attempt -> {
            assertThatThrownBy(() -> LeaseFs.join(attempt.call().get()))
                .as("%s: %s", attempt.rpc(), attempt.object())
                .isInstanceOfSatisfying(
                    LeaseFsException.class,
                    e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(attempt.refusal()));
            assertOwnerKeepsEverything();
          });
    }

    @Test
    void releasingAnothersReservationHasNoEffect() {
      var batch = new SmallFiles.Batch(List.of(), List.of(reservation.firstChunk()), false);
      master.writeFiles(next(OTHER_ID), batch).join();
      assertOwnerKeepsEverything();
    }

    @Test
    void writePermissionSufficesToAppendOverwriteAndTruncate() throws IOException {
      try (FileWriter writer = admin.create("/drop", CreateOptions.DEFAULT.withMode(0622))) {
        writer.write(new byte[] {1, 2, 3});
      }
      try (LeaseFs user = cluster.connect(OTHER)) {
        try (FileWriter writer = user.append("/drop")) {
          writer.write(new byte[] {4, 5, 6});
        }
        try (LeaseFsChannel channel = user.newByteChannel("/drop")) {
          channel.write(ByteBuffer.wrap(new byte[] {9}), 1);
          channel.truncate(5);
        }
        user.truncate("/drop", 4);
        assertThatThrownBy(() -> user.open("/drop")).hasMessageContaining("permission denied");
      }
      try (var in = admin.newInputStream("/drop")) {
        assertThat(in.readAllBytes()).containsExactly(1, 9, 3, 4);
      }
    }

    private static void assertOwnerKeepsEverything() {
      assertThat(owner.renew(OWNER_ID, writable.session(), Optional.empty()).join()).isPositive();
      assertThat(owner.getOpening(file(writable), writable.openNumber()).join().last()).isPresent();
      assertThat(owner.chunkToken(storeRequest()).join().text()).isNotEmpty();
      assertThat(owner.renewLockSession(lockSession, Optional.empty()).join()).isEmpty();
      assertThat(owner.getLock("job", 0, 0).join().orElseThrow().token()).isEqualTo(lockToken);
    }

    private static OpenFile create(String path, int mode) {
      return owner
          .create(next(OWNER_ID), newFile(new FilePath(path), mode), Locality.UNKNOWN)
          .join();
    }

    private static RemoteNetwork network(Identity identity) {
      return new RemoteNetwork(
          TIMEOUT_NANOS, false, Optional.of(cluster.authority().issue(identity)));
    }
  }

  private void add(String rpc, String object, Supplier<CompletableFuture<?>> call) {
    add(rpc, object, PERMISSION, call);
  }

  private void add(
      String rpc, String object, ErrorCode refusal, Supplier<CompletableFuture<?>> call) {
    attempts.add(new Attempt(rpc, object, refusal, call));
  }

  private static CompletableFuture<?> cacheWriteFiles(
      MasterApi api, RequestId id, Caching.Session session) {
    return api.cacheWriteFiles(
        id,
        new SmallFiles.Batch(List.of(), List.of(), false),
        new Caching.Release(session, List.of(), List.of()));
  }

  private void withRequestId(String rpc, Function<RequestId, CompletableFuture<?>> call) {
    add(rpc, "client id", () -> call.apply(next(OWNER_ID)));
    add(rpc, "answered request", () -> call.apply(new RequestId(OWNER_ID, 4, 4, 0)));
  }

  private void withSessions(String rpc, Function<SessionId, CompletableFuture<?>> call) {
    add(rpc, "write session", () -> call.apply(writable.session()));
    add(rpc, "lock session", () -> call.apply(lockSession));
    add(rpc, "chunkserver's session", () -> call.apply(serverSession));
  }

  private void withCacheSessions(
      String rpc, BiFunction<MasterApi, Caching.Session, CompletableFuture<?>> call) {
    withSessions(
        rpc,
        id ->
            call.apply(
                master,
                new Caching.Session(
                    id, OWNER_ID, 1, 0, /* cooperative= */ false, /* knowsAcls= */ false)));
    add(
        rpc,
        "cache session",
        () -> {
          CompletableFuture<?> reply;
          Caching.Session session;
          long started;
          do { // Again if the session may have expired first.
            started = System.nanoTime();
            session = owner.openCacheSession(OWNER_ID, "job", 1).join();
            reply = call.apply(master, session);
          } while (reply.handle((_, failure) -> failure == null).join()
              && System.nanoTime() - started > session.ttlNanos());
          return reply;
        });
  }

  private void withTokens(String rpc, Function<ChunkApi, CompletableFuture<?>> call) {
    add(rpc, "no token", () -> call.apply(chunkServer));
    add(
        rpc,
        "own token for another chunk",
        () -> call.apply(using(master, new Request(Access.READ, handle(readable)))));
    add(
        rpc,
        "owner's token",
        () ->
            call.apply(
                using(
                    owner,
                    switch (rpc) {
                      case "Mutate" ->
                          new Request(Access.WRITE, handle(secret), secret.session().value());
                      case "StoreChunks" -> storeRequest();
                      case "Sync" -> new Request(Access.STATUS, handle(secret));
                      default -> new Request(Access.READ, handle(secret));
                    })));
  }

  private static ChunkApi using(MasterApi issuer, Request request) {
    return chunkServer.withAccessToken(issuer.chunkToken(request).join().text());
  }

  /** A refused frame ends the stream, whose reason is only text. */
  private static CompletableFuture<?> sealInOwnersSession(ChunkApi server) {
    CompletableFuture<String> outcome = new CompletableFuture<>();
    server
        .mutate(answer -> outcome.complete(answer.toString()), outcome::complete)
        .send(
            new Frame(
                file(secret),
                handle(secret),
                1,
                0,
                secret.session(),
                1,
                1,
                0,
                MutationKind.SEAL,
                0,
                false,
                Checksums.NONE,
                ByteBuffer.allocate(0),
                Optional.empty()));
    return outcome.thenAccept(text -> {
      if (text.contains(PERMISSION.name())) {
        throw new LeaseFsException(PERMISSION, text);
      }
    });
  }

  private static CompletableFuture<?> change(SmallFiles.Change change) {
    return master
        .writeFiles(next(OTHER_ID), new SmallFiles.Batch(List.of(change), List.of(), false))
        .thenAccept(result -> {
          if (result.outcomes().getFirst() instanceof SmallFiles.Failed failed) {
            throw new LeaseFsException(failed.code(), failed.message());
          }
        });
  }

  private static CompletableFuture<?> close(RequestId id, FileId file, long openNumber) {
    return master.close(id, file, openNumber, Optional.empty(), Optional.empty(), true);
  }

  private static RequestId next(ClientId client) {
    sequence++;
    return new RequestId(client, sequence, sequence, 0);
  }

  private static MasterApi.CreateFile newFile(FilePath path, int mode) {
    return new MasterApi.CreateFile(
        path, false, 1, 0, Durability.REPLICATED, mode, true, Optional.empty());
  }

  private static LockRequest lock(SessionId session) {
    return new LockRequest(new ClaimId(session, 1), "job", "", false);
  }

  private static Request storeRequest() {
    return new Request(Access.STORE, reservation.firstChunk());
  }

  private static FileId file(OpenFile open) {
    return open.status().id();
  }

  private static FilePath path(OpenFile open) {
    return open.status().path();
  }

  private static ChunkHandle handle(OpenFile open) {
    return open.last().map(ChunkLayout::handle).orElseThrow();
  }
}
