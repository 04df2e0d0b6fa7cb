package io.leasefs.cluster.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.CallBatch;
import io.leasefs.proto.v1.CallProto;
import io.leasefs.proto.v1.HeartbeatRequest;
import io.leasefs.proto.v1.IntroductionProto;
import io.leasefs.proto.v1.MasterServiceGrpc;
import io.leasefs.proto.v1.PeerHeaderProto;
import io.leasefs.proto.v1.PeerProto;
import io.leasefs.proto.v1.RegisterRequest;
import io.leasefs.proto.v1.ReplyBatch;
import io.leasefs.proto.v1.ReplyProto;
import io.leasefs.proto.v1.RevokeLockRequest;
import io.leasefs.proto.v1.StatRequest;
import io.leasefs.proto.v1.StoreChunksRequest;
import io.leasefs.testkit.FreePorts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.ratis.proto.grpc.GrpcProtos;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Calls every RPC on every port with each kind of certificate. */
@Tag("slow")
class RpcAccessTest {
  /** Who may call what, by the first letter of the role. Not derived from the product's table. */
  private static final String EXPECTED =
      """
      ua-m MasterService Greet Create OpenForWrite AddChunk Close Layout ChunkLayout ReportSilent
      ua-m MasterService ReportDamaged Renew Stat List Mkdir Rename Delete Restore SetAttributes
      ua-m MasterService AllocateSpare AttachSpare RequestAllowance
      ua-m MasterService ListVersions ListKeyVersions ListChanges FollowChanges GetChecksums
      ua-m MasterService LocateWrite Truncate MakeHole ListTrash EmptyTrash Usage ReserveChunks
      ua-m MasterService WriteFiles OpenCacheSession RenewCacheSession CloseCacheSession CacheLookup
      ua-m MasterService CacheList CacheWriteFiles OpenDelegationSession Delegate
      ua-m MasterService OpenExclusive GetOpening RecoverLease IsFileClosed Concat Move
      ua-m MasterService GetChunkToken SetOwner CheckAccess GetQuota ChangePath
      -a-m MasterService SetQuota
      ua-m LockService OpenLockSession RenewLockSession CloseLockSession AcquireLock ReleaseLock
      ua-m LockService RevokeLock GetLock ListLocks SetRangeLock TestRangeLock
      ua-m SnapshotService CreateSnapshot DeleteSnapshot RenameSnapshot RestoreSnapshot Clone
      ua-m SnapshotService ListSnapshots DiffSnapshots SetSnapshotSchedule ListSnapshotSchedules
      ua-m SnapshotService CompareDirectories
      ua-m SnapshotService LockSnapshot LockSnapshotSchedule
      ua-m SnapshotService ChangeSchedule AcknowledgeScheduleMove ListSchedules
      -a-m SnapshotService MatchDirectories FindSharers
      ua-m MirrorService ListMirrors
      -a-m MirrorService ChangeMirror ReportMirror TakeTicket
      ua-m AdminService Status Nodes Space
      -a-m AdminService Drain RemoveNode Leases Chunk Why Events Check RaiseGeneration Quarantined
      -a-m AdminService DeleteQuarantined AcceptMixedFiles CacheHolders Rebalance MoveLease
      -a-m AdminService ClientLeases SetErasurePolicy ErasurePolicies GetCopyRate SetCopyRate
      -a-m AdminService FinalizeUpgrade SetMaintenance CheckStop
      ua-m MastersService ListMasters
      -a-m MastersService AddMaster RemoveMaster TransferLeader CreateBackup ReadBackup
      uacm IdentityService WhoAmI
      -acm IdentityService ListRevoked
      -a-m IdentityService SetRevoked
      --c- ClusterService Register Heartbeat Reconstruction FindReservation PermitAcknowledgement
      uacm ChunkService Read Sync Probe StoreChunks
      ua-m ChunkService Mutate Inspect
      --c- ChunkService Peer Copy
      -a-m ChunkService ServerEvents Fault Scrub ChangeDisk
      -a-m StatisticsService GetStatistics
      ua-m ActivityService GetActivity
      ua-m MasterService ReportActivity
      ua-m SpaceService CountSpace
      ua-m ClientsService ListClients GetClient FileHolders
      -a-m ClientsService EvictClient
      ua-m MasterService Announce
      -a-m DiagnosticsService DescribeHost ReadClock ListRegistered CheckLinks MeasureDisks
      ---m DiagnosticsService ProbeLinks
      uacm DirectReadService Offer
      uacm DirectReadService OfferData
      ua-m DirectCallService OfferCalls
      ua-m BatchService Calls
      uacm Health Check Watch
      ua-m ServerReflection ServerReflectionInfo
      """;

  private static final int MAX_CALLS = 64;
  private static final String BATCH = "leasefs.v1.BatchService/Calls";
  private static final String MUTATE = "leasefs.v1.ChunkService/Mutate";
  private static final String WHO_AM_I = "leasefs.v1.IdentityService/WhoAmI";

  private enum Outcome {
    ADMITTED,
    DENIED,
    REVOKED,
    NO_CONNECTION,
    NOT_SERVED
  }

  private static MiniCluster cluster;
  private static LeaseFs admin;
  private static ServerAddress master;
  private static ServerAddress chunkServer;
  private static ServerAddress raft;
  private static Path ca;
  private static final Map<ServerAddress, List<String>> methods = new HashMap<>();

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    List<String> flags = List.of("--allow-faults", "--limit-calls", "" + MAX_CALLS);
    raft = FreePorts.next();
    cluster =
        MiniCluster.start(
            MiniConfig.in(folder, 1, List.of("--peers", "1=" + raft), flags)
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    admin = cluster.connect();
    master = cluster.masterAddress();
    chunkServer = cluster.chunkServers().getFirst().address();
    ca = issue("etl", Role.USER).ca();

    for (ServiceDescriptor service : services()) {
      List<ServerAddress> ports =
          switch (shortName(service.getName())) {
            case "ChunkService", "DirectReadService", "StatisticsService" -> List.of(chunkServer);
            case "BatchService", "DiagnosticsService", "Health", "ServerReflection" ->
                List.of(master, chunkServer);
            default -> List.of(master);
          };
      ports.forEach(
          port -> service.getMethods().forEach(method -> add(port, method.getFullMethodName())));
    }
    for (var service : GrpcProtos.getDescriptor().getServices()) {
      service
          .getMethods()
          .forEach(method -> add(raft, service.getFullName() + "/" + method.getName()));
    }
    add(raft, "leasefs.v1.MasterPeerService/Status");
  }

  private static void add(ServerAddress port, String method) {
    methods.computeIfAbsent(port, _ -> new ArrayList<>()).add(method);
  }

  private static List<ServiceDescriptor> services() throws Exception {
    List<ServiceDescriptor> services =
        new ArrayList<>(
            List.of(
                HealthGrpc.getServiceDescriptor(), ServerReflectionGrpc.getServiceDescriptor()));
    for (var type :
        ClassPath.from(MasterServiceGrpc.class.getClassLoader())
            .getTopLevelClassesRecursive("io.leasefs.proto")) {
      if (type.getName().endsWith("Grpc")) {
        services.add(
            (ServiceDescriptor) type.load().getMethod("getServiceDescriptor").invoke(null));
      }
    }
    assertThat(services).contains(MasterServiceGrpc.getServiceDescriptor());
    return services;
  }

  @AfterAll
  static void stop() {
    admin.close();
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource(Role.class)
  void eachRoleMayCallExactlyItsMethods(Role role) throws Exception {
    callAll(
        issue("some-" + role, role),
        (port, method) -> {
          if (port.equals(raft)) {
            return role == Role.MASTER ? Outcome.ADMITTED : Outcome.NO_CONNECTION;
          }
          return mayCall(role, method) ? Outcome.ADMITTED : Outcome.DENIED;
        });
  }

  @Test
  void noCertificateGetsNoConnection() throws Exception {
    callAll(null, (_, _) -> Outcome.NO_CONNECTION);
  }

  @ParameterizedTest
  @EnumSource(Role.class)
  void expiredAndForeignCertificatesGetNoConnection(Role role) throws Exception {
    callAll(
        cluster.issueExpired(new Identity("expired-" + role, role)),
        (_, _) -> Outcome.NO_CONNECTION);
    callAll(
        cluster.issueForeign(new Identity("foreign-" + role, role)),
        (_, _) -> Outcome.NO_CONNECTION);
  }

  @ParameterizedTest
  @EnumSource(Role.class)
  void revocationEndsOpenStreamsAndRefusesEveryMethod(Role role) throws Exception {
    Credentials own = issue("revoked-" + role, role);
    try (RawClient first = new RawClient(master, own);
        RawClient second = new RawClient(chunkServer, own)) {
      List<RawClient.Call> streams =
          role == Role.CHUNKSERVER
              ? List.of(
                  first.open("leasefs.v1.ClusterService/Heartbeat"),
                  second.open("leasefs.v1.ChunkService/Peer"))
              : List.of(first.open(BATCH), second.open(MUTATE));
      streams.forEach(stream -> assertThat(outcome(stream)).isEqualTo(Outcome.ADMITTED));
      admin.admin().identities().setRevoked("revoked-" + role, true).join();
      streams.forEach(
          stream -> assertThat(stream.closed.join().getDescription()).endsWith("has been revoked"));
      assertThat(outcome(first.open(WHO_AM_I))).isEqualTo(Outcome.REVOKED);
    }
    callAll(
        own,
        (port, method) -> {
          if (port.equals(raft)) {
            return role == Role.MASTER ? Outcome.REVOKED : Outcome.NO_CONNECTION;
          }
          return mayCall(role, method) ? Outcome.REVOKED : Outcome.DENIED;
        });
  }

  @Test
  void unlistedMethodIsDenied() throws Exception {
    try (RawClient client = new RawClient(master, issue("operator", Role.ADMIN))) {
      assertThat(outcome(client.open("leasefs.v1.FutureService/Anything")))
          .isEqualTo(Outcome.DENIED);
    }
  }

  @Test
  void batchCarriesNothingThatItsCallerMayNotCall() throws Exception {
    for (ServerAddress port : List.of(master, chunkServer)) {
      try (RawClient client = new RawClient(port, issue("batcher", Role.USER))) {
        for (String method : Objects.requireNonNull(methods.get(port))) {
          if (!mayCall(Role.USER, method)) {
            assertThat(
                    inBatch(
                        client,
                        method.substring(method.indexOf('/') + 1),
                        Empty.getDefaultInstance()))
                .as(method)
                .isIn(Status.Code.UNIMPLEMENTED, Status.Code.PERMISSION_DENIED);
          }
        }
      }
    }
  }

  @Test
  void batchedCallRunsAsItsCallerAndIsAudited() throws Exception {
    try (var lock = admin.locks().acquire("batched");
        RawClient client = new RawClient(master, issue("batcher", Role.USER))) {
      assertThat(
              inBatch(
                  client,
                  "RevokeLock",
                  RevokeLockRequest.newBuilder().setName("batched").setToken(lock.token()).build()))
          .isEqualTo(Status.Code.PERMISSION_DENIED);
    }
    AuditLines.await(cluster, "batcher", "RevokeLock", "PERMISSION", "batched");
  }

  @Test
  void chunkserverActsOnlyUnderItsOwnName() throws Exception {
    Credentials other = issue("cs9", Role.CHUNKSERVER);
    try (RawClient toMaster = new RawClient(master, other);
        RawClient toPeer = new RawClient(chunkServer, other)) {
      assertThat(
              List.of(
                  toMaster.call(
                      "leasefs.v1.ClusterService/Register",
                      RegisterRequest.newBuilder().setServer("cs1").build()),
                  toMaster.call(
                      "leasefs.v1.ClusterService/Heartbeat",
                      HeartbeatRequest.newBuilder().setServer("cs1").build()),
                  toPeer.call(
                      "leasefs.v1.ChunkService/Peer",
                      PeerProto.newBuilder()
                          .setHeader(
                              PeerHeaderProto.newBuilder()
                                  .setIntroduction(IntroductionProto.newBuilder().setFrom("cs1")))
                          .build())))
          .extracting(Status::getDescription)
          .containsOnly("chunkserver cs9 may not act as cs1");
    }
  }

  @Test
  void streamsAreLimitedPerIdentityAcrossConnections() throws Exception {
    Credentials own = issue("parallel", Role.USER);
    try (RawClient first = new RawClient(chunkServer, own);
        RawClient second = new RawClient(chunkServer, own);
        RawClient other = new RawClient(chunkServer, issue("etl", Role.USER))) {
      List<RawClient.Call> open =
          Stream.generate(() -> first.open(MUTATE)).limit(MAX_CALLS).toList();
      assertThat(open).allMatch(stream -> stream.accepted.join().isOk());
      assertThat(second.open(MUTATE).accepted.join().getDescription())
          .contains("limit of 64 open calls");
      assertThat(other.open(MUTATE).accepted.join().isOk()).isTrue();

      open.getFirst().call.halfClose();
      open.getFirst().closed.join();
      assertThat(second.open(MUTATE).accepted.join().isOk()).isTrue();
    }
  }

  @Test
  void oversizedMessageIsRefusedWithTheLimit() throws Exception {
    Credentials own = issue("etl", Role.USER);
    try (RawClient first = new RawClient(master, own);
        RawClient second = new RawClient(chunkServer, own)) {
      assertThat(
              first
                  .call(
                      "leasefs.v1.MasterService/Stat",
                      StatRequest.newBuilder().setPath("x".repeat(16 << 20)).build())
                  .toString())
          .contains("RESOURCE_EXHAUSTED", "16777216");
      assertThat(
              second
                  .call(
                      "leasefs.v1.ChunkService/StoreChunks",
                      StoreChunksRequest.newBuilder().setDisk("x".repeat(4 << 20)).build())
                  .toString())
          .contains("RESOURCE_EXHAUSTED", "4194304");
      assertThat(first.call(WHO_AM_I, Empty.getDefaultInstance()).isOk()).isTrue();
    }
  }

  private static Status.Code inBatch(RawClient client, String method, MessageLite request)
      throws IOException {
    RawClient.Call batch =
        client
            .open(BATCH)
            .send(
                CallBatch.newBuilder()
                    .addCalls(
                        CallProto.newBuilder()
                            .setId(1)
                            .setMethod(method)
                            .setRequest(request.toByteString()))
                    .build());
    ReplyProto reply = ReplyBatch.parseFrom(batch.firstMessage.join()).getReplies(0);
    batch.call.halfClose();
    return Status.fromCodeValue(com.google.rpc.Status.parseFrom(reply.getError()).getCode())
        .getCode();
  }

  private static void callAll(
      @Nullable Credentials own, BiFunction<ServerAddress, String, Outcome> expected)
      throws IOException {
    for (var port : methods.entrySet()) {
      try (RawClient client = new RawClient(port.getKey(), ca, own)) {
        for (String method : port.getValue()) {
          // Without a request, a handler that is reached changes nothing.
          RawClient.Call started = client.open(method);
          started.call.halfClose();
          assertThat(outcome(started))
              .as("%s: %s", method, started.accepted.join())
              .isEqualTo(expected.apply(port.getKey(), method));
        }
      }
    }
  }

  private static Outcome outcome(RawClient.Call call) {
    Status status = call.accepted.join();
    assertThat(status.getCode()).isNotEqualTo(Status.Code.DEADLINE_EXCEEDED);
    return switch (status.getCode()) {
      case PERMISSION_DENIED ->
          String.valueOf(status.getDescription()).endsWith("has been revoked")
              ? Outcome.REVOKED
              : Outcome.DENIED;
      case UNIMPLEMENTED -> Outcome.NOT_SERVED;
      default -> call.serverAnswered ? Outcome.ADMITTED : Outcome.NO_CONNECTION;
    };
  }

  private static boolean mayCall(Role role, String method) {
    List<String> name = List.of(shortName(method).split("/"));
    return EXPECTED
        .lines()
        .map(line -> List.of(line.split(" ")))
        .filter(row -> row.containsAll(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("add " + method + " to EXPECTED and to AccessPolicy"))
        .getFirst()
        .contains(role.toString().substring(0, 1));
  }

  private static String shortName(String name) {
    return name.substring(name.lastIndexOf('.') + 1);
  }

  private static Credentials issue(String name, Role role) {
    return cluster.authority().issue(new Identity(name, role));
  }
}
