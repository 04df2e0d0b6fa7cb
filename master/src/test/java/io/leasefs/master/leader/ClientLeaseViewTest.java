package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.ClientLease.Kind;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.lease.EventText;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cache.CacheStats;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What operators see of delegations, locks and cache leases. */
class ClientLeaseViewTest {
  private static final FilePath FILE = new FilePath("/d/file");

  private final World world = World.with("cs1", "cs2", "cs3");
  private final MasterApi master = world.client;
  private long claims;

  @BeforeEach
  void createFile() {
    world.writeSmallFiles(List.of(FILE.text()));
  }

  @Test
  void delegationIsListedAndRecordedFromGrantToExpiry() {
    DelegationHolder holder = new DelegationHolder(world, 1).holding("/d");
    assertThat(rows(Kind.DELEGATION)).containsExactly("/d mount1 1 HELD");
    var _ = master.stat(FILE);
    var _ = master.stat(FILE);
    assertThat(rows(Kind.DELEGATION)).containsExactly("/d mount1 1 WANTED");
    assertThat(world.get(world.operator.cacheHolders(FILE)).getFirst().directory())
        .contains(FILE.parent());

    holder.giveBack();
    holder.holding("/d");
    world.pass(20 * SECOND);

    assertThat(rows(Kind.DELEGATION)).isEmpty();
    assertThat(events())
        .containsExactly(
            "/d is delegated to mount1",
            "recalling /d from mount1",
            "mount1 returned /d",
            "/d is delegated to mount1",
            "the delegation of /d to mount1 expired");
    assertThat(world.loop.cacheStats().delegations())
        .isEqualTo(new CacheStats.Delegations(0, 2, 1, 1));
  }

  @Test
  void newLeaderListsTheSessionsThatItWaitsFor() {
    new DelegationHolder(world, 1).holding("/d");
    world.log.lead();

    assertThat(rows(Kind.DELEGATION)).containsExactly(" mount1 0 INHERITED");
    world.pass(20 * SECOND);
    assertThat(events()).endsWith("the delegation session of mount1 expired");
  }

  @Test
  void cacheHasEventsForItsSessionButNotForLookups() {
    Caching.Session reader = world.get(master.openCacheSession(new ClientId(9, 9), "reader", 10));
    world.get(master.cacheLookup(reader, FILE, 0));
    world.get(master.cacheLookup(reader, FILE.parent(), 0));
    assertThat(rows(Kind.CACHE)).containsExactly(" reader 2 HELD");

    world.get(master.closeCacheSession(reader));

    assertThat(events())
        .containsExactly("reader started caching metadata", "reader stopped caching metadata");
  }

  @Test
  void lockPassesToItsWaiterWhenItsHolderExpires() {
    acquire(lockSession("alice", 2), "job");
    var _ = master.acquireLock(request(lockSession("bob", 600), "job"), 60 * SECOND);
    world.pass(SECOND);
    assertThat(rows(Kind.LOCK)).containsExactly("job alice 1 WANTED");

    world.pass(5 * SECOND);

    assertThat(events())
        .containsExactly(
            "lock job granted to alice", "lock job of alice expired", "lock job granted to bob");
  }

  @Test
  void rangeLockNamesItsFile() {
    var claim = new ClaimId(lockSession("alice", 600), 1);
    String name = Delegating.lockName("fcntl", world.state.lookUp(FILE));
    world.get(
        master.setRangeLock(
            new RangeRequest(claim, name, new LockRange(0, 0, LockRange.Mode.SHARED, 0, 9))));

    assertThat(page(Kind.RANGE_LOCK, "").getFirst().path()).contains(FILE);
    assertThat(page(Kind.RANGE_LOCK, name)).isEmpty();
  }

  @Test
  void manyLocksAreListedInPagesAndOnlySomeAreRecorded() {
    world.checksInvariant = false;
    SessionId session = lockSession("alice", 600);
    for (int i = 0; i <= ClientLease.PAGE; i++) {
      acquire(session, "job" + i);
    }
    List<ClientLease> first = page(Kind.LOCK, "");
    assertThat(first).hasSize(ClientLease.PAGE);
    assertThat(page(Kind.LOCK, first.getLast().name())).hasSize(1);

    world.get(master.closeLockSession(session));

    assertThat(events()).filteredOn(text -> text.contains("granted")).hasSize(100);
    assertThat(events()).filteredOn(text -> text.contains("no longer")).hasSize(100);
  }

  private SessionId lockSession(String owner, int ttlSeconds) {
    return world.get(master.openLockSession(owner, ttlSeconds * SECOND, false, Optional.empty()));
  }

  private LockRequest request(SessionId session, String name) {
    return new LockRequest(new ClaimId(session, ++claims), name, "", true);
  }

  private void acquire(SessionId session, String name) {
    world.get(master.acquireLock(request(session, name), 0));
  }

  private List<ClientLease> page(Kind kind, String after) {
    return world.get(world.operator.clientLeases(kind, after));
  }

  private List<String> rows(Kind kind) {
    return page(kind, "").stream()
        .map(row -> row.name() + " " + row.holder() + " " + row.count() + " " + row.state())
        .toList();
  }

  private List<String> events() {
    return world.events.stream()
        .filter(event -> event.kind().concernsClientLease())
        .map(EventText::describe)
        .toList();
  }
}
