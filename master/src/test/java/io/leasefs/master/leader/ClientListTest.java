package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.Clients.Holding;
import io.leasefs.common.api.Clients.Kind;
import io.leasefs.common.api.Clients.State;
import io.leasefs.common.api.Clients.Status;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.CallerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The list of clients, which joins the leader's registry with the logged sessions. */
class ClientListTest {
  private static final ClientDescription MOUNT =
      new ClientDescription("web1", 7, "root", "mount", "/mnt", "0.7.0", 0);

  private final World world = World.with("a", "b", "c");
  private final ClientKey key = ClientKey.of(world.clientId);

  private void announce(ClientKey client, boolean closing) {
    world.client.announce(new Clients.Announcement(client, MOUNT, closing)).join();
  }

  private List<Clients.Page> pages(String prefix, boolean all) {
    List<Clients.Page> pages = new ArrayList<>();
    Optional<ClientKey> from = Optional.empty();
    do {
      pages.add(world.get(world.operator.listClients(new Clients.Query(prefix, all, from))));
      from = pages.getLast().next();
    } while (from.isPresent());
    return pages;
  }

  private List<Status> list(boolean all) {
    return pages("", all).stream().flatMap(page -> page.clients().stream()).toList();
  }

  private static <T> T as(String user, Supplier<T> work) {
    return Caller.callAs(Optional.of(new Identity(user, Role.USER)), Optional.empty(), work);
  }

  private SessionId lockSession(ClientKey client) {
    return world.get(
        world.client.openLockSession("7@web1", 60 * SECOND, false, Optional.of(client)));
  }

  @Test
  void twentyThousandMountsComeInSmallPagesAndLogNothing() {
    world.checksInvariant = false;
    TreeSet<ClientKey> keys = new TreeSet<>(List.of(new ClientKey(0), new ClientKey(-1)));
    new Random(1).longs(19_998).forEach(value -> keys.add(new ClientKey(value)));
    int logged = world.log.appended.size();
    for (ClientKey one : keys) {
      var _ = world.client.openCacheSession(new ClientId(one.value(), 1), "mount", 10);
      world.settle();
    }
    assertThat(world.log.appended).hasSize(logged + 20_000);
    keys.forEach(one -> announce(one, false));

    assertThat(pages("", false)).hasSize(80).allMatch(page -> page.clients().size() <= 250);
    assertThat(list(false).stream().map(Status::client).toList()).isEqualTo(List.copyOf(keys));
    assertThat(pages("Ff0", false).getFirst().clients().stream().map(Status::client))
        .containsExactlyElementsOf(
            keys.stream().filter(one -> one.toString().startsWith("ff0")).toList());
    assertThat(world.log.appended).hasSize(logged + 20_000);

    List<Clients.Page> seenByUser = as("bob", () -> pages("", true));
    assertThat(seenByUser)
        .hasSizeGreaterThanOrEqualTo(20)
        .allMatch(page -> page.clients().isEmpty())
        .noneMatch(page -> page.next().filter(keys::contains).isPresent());
  }

  @Test
  void aShortCommandIsListedOnlyWhileItHoldsSomething() {
    world.get(world.client.greet(world.clientId, Locality.UNKNOWN, MOUNT));
    assertThat(list(false)).isEmpty();
    var _ = world.closed("/done");
    assertThat(list(false)).isEmpty();
    assertThat(list(true)).extracting(Status::client).containsExactly(key);
    var _ = world.create("/open", 3);
    assertThat(list(false)).extracting(Status::openFiles).containsExactly(1);
  }

  @Test
  void aClosedClientLeavesTheList() {
    announce(key, false);
    assertThat(list(false)).extracting(Status::state).containsExactly(State.ACTIVE);
    announce(key, true);
    assertThat(list(false)).isEmpty();
    assertThat(list(true)).extracting(Status::state).containsExactly(State.CLOSED);
  }

  @Test
  void aNewLeaderListsHoldersAtOnceAndTheirDescriptionsLater() {
    announce(key, false);
    OpenFile open = world.create("/f", 3);
    ClientKey locker = new ClientKey(9);
    var _ = lockSession(locker);
    world.log.lead();
    world.settle();
    assertThat(list(false)).extracting(Status::client).containsExactly(key, locker);
    assertThat(list(false).getFirst().state()).isEqualTo(State.SILENT);
    assertThat(list(false).getFirst().openFiles()).isOne();

    CallerAddress.runFrom(
        "10.0.0.5",
        () -> world.get(world.client.renew(world.clientId, open.session(), Optional.empty())));
    assertThat(list(false).getFirst().state()).isEqualTo(State.ACTIVE);
    assertThat(list(false).getFirst().address()).isEqualTo("10.0.0.5");
    announce(key, false);
    assertThat(list(false).getFirst().description()).isEqualTo(MOUNT);
  }

  @Test
  void aClientWithoutADescriptionHasTheNameOfItsSession() {
    world.get(world.client.openCacheSession(world.clientId, "mount 42", 10));
    Status status = list(false).getFirst();
    assertThat(status.description().release()).isEmpty();
    assertThat(status.sessionName()).isEqualTo("mount 42");

    world.pass(60 * SECOND);
    assertThat(world.state.cacheSessions()).isEmpty();
    assertThat(list(true)).extracting(Status::sessionName).containsExactly("mount 42");
  }

  @Test
  void filesAndHeldLocksAreNamedButAwaitedLocksAreNot() {
    OpenFile open = world.create("/f", 3);
    SessionId locks = lockSession(key);
    ClientKey waiter = new ClientKey(9);
    world.get(world.client.acquireLock(new LockRequest(new ClaimId(locks, 1), "job", "", true), 0));
    var _ =
        world.client.acquireLock(
            new LockRequest(new ClaimId(lockSession(waiter), 1), "job", "", true), 30 * SECOND);
    world.get(
        world.client.setRangeLock(
            new RangeRequest(
                new ClaimId(locks, 2),
                Delegating.lockName("flock", open.status().id()),
                new LockRange(1, 1, LockRange.Mode.SHARED, 0, 9))));

    assertThat(world.get(world.operator.getClient(key)).holdings())
        .containsExactly(
            new Holding(Kind.WRITER, "/f"),
            new Holding(Kind.LOCK, "job"),
            new Holding(Kind.FILE_LOCK, "/f"));
    assertThat(list(false)).extracting(Status::locks).containsExactly(2, 0);
    List<Clients.Holder> holders =
        world.get(world.operator.fileHolders(FilePath.parse("/f"))).holders();
    assertThat(holders)
        .extracting(one -> one.held().kind())
        .containsExactly(Kind.WRITER, Kind.FILE_LOCK);
    assertThat(holders).allMatch(one -> one.client().orElseThrow().client().equals(key));
  }

  @Test
  void heldFilesAreNamedUpToTheLimitAlsoByANewLeader() {
    world.checksInvariant = false;
    for (int i = 0; i <= Clients.Details.MAX_HOLDINGS; i++) {
      var hold = new PathChange.HoldOpen().at(FilePath.parse("/f" + i));
      var create =
          new MasterApi.CreateFile(
              FilePath.parse("/f" + i),
              false,
              3,
              0,
              Durability.REPLICATED,
              0644,
              false,
              Optional.empty());
      OpenFile open = world.get(world.client.create(world.request(), create, Locality.UNKNOWN));
      world.get(
          world.client.writeFiles(
              world.request(), new SmallFiles.Batch(List.of(hold), List.of(), false)));
      world.get(
          world.client.close(
              world.request(),
              open.status().id(),
              open.openNumber(),
              Optional.empty(),
              Optional.empty(),
              false));
    }
    world.log.lead();
    world.settle();

    assertThat(list(false)).extracting(Status::heldFiles).containsExactly(501);
    assertThat(world.get(world.operator.getClient(key)).holdings())
        .hasSize(500)
        .startsWith(new Holding(Kind.REPORTED_OPEN, "/f0"));
    assertThat(world.get(world.operator.fileHolders(FilePath.parse("/f500"))).holders())
        .extracting(one -> one.held().kind(), one -> one.client().orElseThrow().client())
        .containsExactly(tuple(Kind.REPORTED_OPEN, key));
  }

  @Test
  void aPutIsNamedByItsTarget() {
    world.get(
        world.client.create(
            world.request(),
            new MasterApi.CreateFile(
                new FilePath("/" + FilePath.HIDDEN_PREFIX + "0123456789abcdef-app.log"),
                false,
                3,
                0,
                Durability.REPLICATED,
                0644,
                false,
                Optional.empty()),
            Locality.UNKNOWN));
    assertThat(world.get(world.operator.getClient(key)).holdings())
        .containsExactly(new Holding(Kind.PUT, "/app.log"));
  }

  @Test
  void aDelegationHoldsAlsoWhatOnlyItsHolderKnows() {
    FilePath directory = FilePath.parse("/d");
    world.get(world.client.mkdir(world.request(), directory, false, 0755));
    var session = world.get(world.client.openDelegationSession(world.clientId, "mount"));
    world.pass(SECOND);
    assertThat(world.get(world.client.delegate(session.leases(), directory)).leased()).isTrue();
    assertThat(world.get(world.operator.fileHolders(FilePath.parse("/d/unsent"))).holders())
        .extracting(Clients.Holder::held)
        .containsExactly(new Holding(Kind.DELEGATION, "/d"));
    assertThat(list(false)).extracting(Status::delegations).containsExactly(1);
  }

  @Test
  void unknownClientsAndBadPrefixesAreRefused() {
    assertThat(world.refusal(world.operator.getClient(key))).isEqualTo(ErrorCode.NOT_FOUND);
    for (String prefix : List.of("xyz", "-1", "0".repeat(17))) {
      var query = new Clients.Query(prefix, false, Optional.empty());
      assertThat(world.refusal(world.operator.listClients(query)))
          .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }
  }
}
