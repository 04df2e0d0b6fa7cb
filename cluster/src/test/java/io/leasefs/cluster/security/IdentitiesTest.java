package io.leasefs.cluster.security;

import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DONE;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.LockApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ownership, revocation and the audit log, on a secure cluster with three masters. */
@Tag("slow")
@Timeout(120)
class IdentitiesTest {
  private static final Identity ETL = new Identity("etl", Role.USER, List.of("data"));
  private static final Identity ANALYST = new Identity("analyst", Role.USER);

  private static MiniCluster cluster;
  private static LeaseFs admin;
  private static Channels etl;
  private static Channels analyst;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster =
        MiniCluster.start(
            MiniConfig.in(folder, 1, List.of("--replication", "1"), List.of())
                .withMasters(3)
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    admin = cluster.connect();
    admin.mkdir("/shared", false, 0777);
    etl = new Channels("etl", 1).secure(Tls.load(cluster.authority().issue(ETL)));
    analyst = new Channels("analyst", 1).secure(Tls.load(cluster.authority().issue(ANALYST)));
  }

  @AfterAll
  static void stop() {
    etl.close();
    analyst.close();
    admin.close();
    cluster.close();
  }

  @Test
  void evictionIsAuditedAndTakesTheClientsLocks() throws Exception {
    ClientId client = new ClientId(0xe71c7, 1);
    ClientKey key = ClientKey.of(client);
    try (Channels evicted =
        new Channels("evicted", 1).secure(Tls.load(cluster.authority().issue(ETL)))) {
      SessionId locks =
          ask(evicted, m -> m.openLockSession("job", SECONDS.toNanos(2), false, Optional.of(key)));

      var request =
          EvictClientRequest.newBuilder()
              .setClient(key.toString())
              .setWaitNanos(SECONDS.toNanos(5));
      while (request.getKnown() != EVICTION_STAGE_DONE) {
        request.setKnown(LeaseFs.join(admin.admin().evictClient(request.build())).getStage());
      }

      assertRefused(
          () -> ask(evicted, m -> m.renewLockSession(locks, Optional.of(key))),
          ErrorCode.UNKNOWN_SESSION,
          "evicted");
    }
    AuditLines.await(cluster, "admin", "EvictClient", "OK", key.toString());
  }

  @Test
  void ownersAndRevocationsSurviveFailover() throws Exception {
    ClientId client = new ClientId(1, 1);
    RequestId first = new RequestId(client, 1, 1, 0);
    RequestId second = new RequestId(client, 2, 1, 0);
    var create =
        new MasterApi.CreateFile(
            new FilePath("/shared/open"),
            false,
            1,
            0,
            Durability.SYNCED,
            0666,
            false,
            Optional.empty());
    MasterApi.OpenFile open = ask(etl, m -> m.create(first, create, Locality.UNKNOWN));
    FileId file = open.status().id();
    SessionId locks =
        ask(etl, m -> m.openLockSession("job", SECONDS.toNanos(600), false, Optional.empty()));
    var request = new LockApi.LockRequest(new LockApi.ClaimId(locks, 1), "nightly", "", false);
    long token = ask(etl, m -> m.acquireLock(request, 0));
    admin.admin().identities().setRevoked("retired", true).join();

    List<Function<RemoteMaster, CompletableFuture<?>>> requests =
        List.of(
            m -> m.create(first, create, Locality.UNKNOWN),
            m -> m.addChunk(second, file, -1, Optional.empty(), 0, Locality.UNKNOWN),
            m -> m.truncate(second, file, 0, false),
            m -> m.close(second, file, open.openNumber(), Optional.empty(), Optional.empty(), true),
            m -> m.locateWrite(file, open.openNumber(), 0),
            m -> m.renew(client, open.session(), Optional.empty()),
            m -> m.renewLockSession(locks, Optional.empty()),
            m -> m.closeLockSession(locks),
            m -> m.acquireLock(request, 0),
            m -> m.releaseLock("nightly", request.claim()),
            m -> m.revokeLock("nightly", token));
    requests.forEach(IdentitiesTest::assertNotTheAnalysts);
    cluster.leader().kill();
    requests.forEach(IdentitiesTest::assertNotTheAnalysts);

    assertThat(ask(etl, m -> m.create(first, create, Locality.UNKNOWN)).session())
        .isEqualTo(open.session());
    assertThat(ask(etl, m -> m.renewLockSession(locks, Optional.empty())).size()).isZero();
    Credentials ops = cluster.authority().issue(new Identity("ops", Role.ADMIN));
    try (Channels channels = new Channels("ops", 1).secure(Tls.load(ops))) {
      ask(channels, m -> m.revokeLock("nightly", token));
    }
    assertThat(ask(etl, m -> m.renewLockSession(locks, Optional.empty())).getFirst()).isEqualTo(1L);
    assertRefused(
        () -> {
          try (LeaseFs retired = cluster.connect(new Identity("retired", Role.USER))) {
            retired.stat("/");
          }
        },
        ErrorCode.PERMISSION,
        "revoked");
  }

  @Test
  void repeatedOpenGainsNeitherALargerTokenNorLostAccess() {
    FilePath path = new FilePath("/shared/reopened");
    admin.create(path.text(), CreateOptions.DEFAULT.withMode(0666)).close();
    ClientId client = new ClientId(7, 7);
    RequestId opening = new RequestId(client, 1, 1, 0);
    MasterApi.OpenFile open = ask(etl, m -> m.openForWrite(opening, path, 5));
    assertRefused(
        () -> ask(etl, m -> m.openForWrite(opening, path, Long.MAX_VALUE)),
        ErrorCode.INVALID_ARGUMENT,
        "smaller token");

    RequestId closing = new RequestId(client, 2, 1, 0);
    FileId file = open.status().id();
    ask(
        etl,
        m -> m.close(closing, file, open.openNumber(), Optional.empty(), Optional.empty(), false));
    admin.setMode(path.text(), 0600);
    assertRefused(
        () -> ask(etl, m -> m.openForWrite(opening, path, 5)), ErrorCode.PERMISSION, "denied");
  }

  @Test
  void cacheSessionBelongsToItsCreator() {
    List<BiFunction<RemoteMaster, Caching.Session, CompletableFuture<?>>> requests =
        List.of(
            (m, session) -> m.renewCacheSession(session, 0, Optional.empty()),
            (m, session) -> m.cacheLookup(session, FilePath.ROOT, 1),
            RemoteMaster::closeCacheSession);
    for (var request : requests) {
      Caching.Session session;
      Throwable refusal;
      long started;
      do { // Again if the session may have expired first.
        started = System.nanoTime();
        Caching.Session opened = ask(etl, m -> m.openCacheSession(new ClientId(2, 2), "job", 1));
        refusal =
            catchThrowable(() -> ask(analyst, m -> request.apply(m, opened).thenApply(_ -> true)));
        ask(etl, m -> m.closeCacheSession(opened));
        session = opened;
      } while (refusal == null && System.nanoTime() - started > session.ttlNanos());
      assertThat(refusal).hasMessage("the session belongs to etl, not to analyst");
    }
  }

  @Test
  void revocationCanBeListedAndUndone() throws Exception {
    IdentityApi identities = admin.admin().identities();
    Identity reports = new Identity("reports", Role.USER, List.of("data", "finance"));
    try (LeaseFs user = cluster.connect(reports)) {
      assertThat(user.admin().identities().whoAmI().join()).contains(reports);
      identities.setRevoked("reports", true).join();
      assertThat(identities.revoked(0).join().names()).contains("reports");
      assertRefused(() -> user.mkdir("/shared/reports"), ErrorCode.PERMISSION, "revoked");

      identities.setRevoked("reports", false).join();
      assertThat(identities.revoked(0).join().names()).doesNotContain("reports");
      assertThat(user.mkdir("/shared/reports").folder()).isTrue();
    }
    AuditLines.await(cluster, "admin", "SetRevoked", "OK", "reports");
  }

  @Test
  void administratorCannotRevokeItselfOrAMember() {
    IdentityApi identities = admin.admin().identities();
    assertRefused(
        () -> LeaseFs.join(identities.setRevoked("admin", true)),
        ErrorCode.INVALID_ARGUMENT,
        "your own");
    assertRefused(
        () -> LeaseFs.join(identities.setRevoked("master2", true)),
        ErrorCode.INVALID_ARGUMENT,
        "one of the masters");
  }

  @Test
  void auditLogHasChangesAndRefusalsButNoReads() throws Exception {
    String odd = "/shared/two\n\"lines\"";
    try (LeaseFs user = cluster.connect(new Identity("audited", Role.USER))) {
      user.usage("/shared");
      user.mkdir(odd);
      try (var out = user.newOutputStream("/shared/small")) {
        out.write(1);
      }
      assertRefused(() -> user.delete("/shared/missing"), ErrorCode.NOT_FOUND, "missing");
      assertRefused(
          () -> LeaseFs.join(user.admin().drain(new ServerId("cs1"), false)),
          ErrorCode.PERMISSION,
          "user audited may not call Drain");
    }
    assertThat(AuditLines.await(cluster, "audited", "Mkdir", "OK", "two").get("path").getAsString())
        .isEqualTo(odd);
    AuditLines.await(cluster, "audited", "WriteFiles", "OK", "/shared/small");
    AuditLines.await(cluster, "audited", "Delete", "NOT_FOUND", "/shared/missing");
    AuditLines.await(cluster, "audited", "Drain", "PERMISSION", "");
    assertThat(AuditLines.read(cluster))
        .noneMatch(line -> line.get("action").getAsString().equals("Usage"));
  }

  private static void assertNotTheAnalysts(Function<RemoteMaster, CompletableFuture<?>> request) {
    assertRefused(
        () -> ask(analyst, m -> request.apply(m).thenApply(_ -> true)),
        ErrorCode.PERMISSION,
        "belong");
  }

  private static void assertRefused(ThrowingCallable call, ErrorCode code, String text) {
    assertThatThrownBy(call)
        .hasMessageContaining(text)
        .isInstanceOfSatisfying(LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  /** Asks whichever master leads. */
  private static <T> T ask(Channels caller, Function<RemoteMaster, CompletableFuture<T>> request) {
    long deadline = System.nanoTime() + SECONDS.toNanos(60);
    while (true) {
      try {
        ServerId leader = LeaseFs.join(admin.admin().status()).leader();
        ServerAddress address =
            cluster
                .masterAddresses()
                .get(Integer.parseInt(leader.name().substring("master".length())) - 1);
        return LeaseFs.join(request.apply(new RemoteMaster(caller, address, SECONDS.toNanos(30))));
      } catch (LeaseFsException e) {
        if (e.code().reaction() != ErrorCode.Reaction.RETRY || System.nanoTime() > deadline) {
          throw e;
        }
      }
    }
  }
}
