package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_ACTIVE;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_CLOSED;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_SILENT;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_DELEGATION;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_FILE_LOCK;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_LOCK;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_PUT;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_REPORTED_OPEN;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_WRITER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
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
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.CallerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.FileHolderProto;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;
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
    world
        .client
        .announce(
            AnnounceRequest.newBuilder()
                .setClient(client.value())
                .setDescription(ClientsCodec.toProto(MOUNT))
                .setClosing(closing)
                .build())
        .join();
  }

  private List<ListClientsResponse> pages(String prefix, boolean all) {
    List<ListClientsResponse> pages = new ArrayList<>();
    var query = ListClientsRequest.newBuilder().setPrefix(prefix).setAll(all);
    do {
      pages.add(world.get(world.operator.listClients(query.build())));
      query.setFrom(pages.getLast().getNext());
    } while (pages.getLast().hasNext());
    return pages;
  }

  private List<ClientStatusProto> list(boolean all) {
    return pages("", all).stream().flatMap(page -> page.getClientsList().stream()).toList();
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

    assertThat(pages("", false)).hasSize(80).allMatch(page -> page.getClientsList().size() <= 250);
    assertThat(list(false).stream().map(Clients::key).toList()).isEqualTo(List.copyOf(keys));
    assertThat(pages("Ff0", false).getFirst().getClientsList().stream().map(Clients::key))
        .containsExactlyElementsOf(
            keys.stream().filter(one -> one.toString().startsWith("ff0")).toList());
    assertThat(world.log.appended).hasSize(logged + 20_000);

    List<ListClientsResponse> seenByUser = as("bob", () -> pages("", true));
    assertThat(seenByUser)
        .hasSizeGreaterThanOrEqualTo(20)
        .allMatch(page -> page.getClientsList().isEmpty())
        .noneMatch(page -> page.hasNext() && keys.contains(new ClientKey(page.getNext())));
  }

  @Test
  void aShortCommandIsListedOnlyWhileItHoldsSomething() {
    world.get(world.client.greet(world.clientId, Locality.UNKNOWN, MOUNT));
    assertThat(list(false)).isEmpty();
    var _ = world.closed("/done");
    assertThat(list(false)).isEmpty();
    assertThat(list(true)).extracting(Clients::key).containsExactly(key);
    var _ = world.create("/open", 3);
    assertThat(list(false)).extracting(ClientStatusProto::getOpenFiles).containsExactly(1);
  }

  @Test
  void aClosedClientLeavesTheList() {
    announce(key, false);
    assertThat(list(false))
        .extracting(ClientStatusProto::getState)
        .containsExactly(CLIENT_STATE_ACTIVE);
    announce(key, true);
    assertThat(list(false)).isEmpty();
    assertThat(list(true))
        .extracting(ClientStatusProto::getState)
        .containsExactly(CLIENT_STATE_CLOSED);
  }

  @Test
  void aNewLeaderListsHoldersAtOnceAndTheirDescriptionsLater() {
    announce(key, false);
    OpenFile open = world.create("/f", 3);
    ClientKey locker = new ClientKey(9);
    var _ = lockSession(locker);
    world.log.lead();
    world.settle();
    assertThat(list(false)).extracting(Clients::key).containsExactly(key, locker);
    assertThat(list(false).getFirst().getState()).isEqualTo(CLIENT_STATE_SILENT);
    assertThat(list(false).getFirst().getOpenFiles()).isOne();

    CallerAddress.runFrom(
        "10.0.0.5",
        () -> world.get(world.client.renew(world.clientId, open.session(), Optional.empty())));
    assertThat(list(false).getFirst().getState()).isEqualTo(CLIENT_STATE_ACTIVE);
    assertThat(list(false).getFirst().getAddress()).isEqualTo("10.0.0.5");
    announce(key, false);
    assertThat(list(false).getFirst().getDescription()).isEqualTo(ClientsCodec.toProto(MOUNT));
  }

  @Test
  void aClientWithoutADescriptionHasTheNameOfItsSession() {
    world.get(world.client.openCacheSession(world.clientId, "mount 42", 10));
    ClientStatusProto status = list(false).getFirst();

    assertThat(status.getDescription().getRelease()).isEmpty();
    assertThat(status.getSessionName()).isEqualTo("mount 42");

    world.pass(60 * SECOND);
    assertThat(world.state.cacheSessions()).isEmpty();
    assertThat(list(true))
        .extracting(ClientStatusProto::getSessionName)
        .containsExactly("mount 42");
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

    assertThat(world.get(world.operator.getClient(key)).getHoldingsList())
        .containsExactly(
            Clients.holding(HOLDING_KIND_WRITER, "/f"),
            Clients.holding(HOLDING_KIND_LOCK, "job"),
            Clients.holding(HOLDING_KIND_FILE_LOCK, "/f"));
    assertThat(list(false)).extracting(ClientStatusProto::getLocks).containsExactly(2, 0);
    List<FileHolderProto> holders =
        world.get(world.operator.fileHolders(FilePath.parse("/f"))).getHoldersList();
    assertThat(holders)
        .extracting(one -> one.getHeld().getKind())
        .containsExactly(HOLDING_KIND_WRITER, HOLDING_KIND_FILE_LOCK);
    assertThat(holders).allMatch(one -> Clients.key(one.getClient()).equals(key));
  }

  @Test
  void heldFilesAreNamedUpToTheLimitAlsoByANewLeader() {
    world.checksInvariant = false;
    for (int i = 0; i <= Clients.MAX_HOLDINGS; i++) {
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

    assertThat(list(false)).extracting(ClientStatusProto::getHeldFiles).containsExactly(501);
    assertThat(world.get(world.operator.getClient(key)).getHoldingsList())
        .hasSize(500)
        .startsWith(Clients.holding(HOLDING_KIND_REPORTED_OPEN, "/f0"));
    assertThat(world.get(world.operator.fileHolders(FilePath.parse("/f500"))).getHoldersList())
        .extracting(one -> one.getHeld().getKind(), one -> Clients.key(one.getClient()))
        .containsExactly(tuple(HOLDING_KIND_REPORTED_OPEN, key));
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
    assertThat(world.get(world.operator.getClient(key)).getHoldingsList())
        .containsExactly(Clients.holding(HOLDING_KIND_PUT, "/app.log"));
  }

  @Test
  void aDelegationHoldsAlsoWhatOnlyItsHolderKnows() {
    FilePath directory = FilePath.parse("/d");
    world.get(world.client.mkdir(world.request(), directory, false, 0755));
    var session = world.get(world.client.openDelegationSession(world.clientId, "mount"));
    world.pass(SECOND);
    assertThat(world.get(world.client.delegate(session.leases(), directory)).leased()).isTrue();
    assertThat(world.get(world.operator.fileHolders(FilePath.parse("/d/unsent"))).getHoldersList())
        .extracting(FileHolderProto::getHeld)
        .containsExactly(Clients.holding(HOLDING_KIND_DELEGATION, "/d"));
    assertThat(list(false)).extracting(ClientStatusProto::getDelegations).containsExactly(1);
  }

  @Test
  void unknownClientsAndBadPrefixesAreRefused() {
    assertThat(world.refusal(world.operator.getClient(key))).isEqualTo(ErrorCode.NOT_FOUND);
    for (String prefix : List.of("xyz", "-1", "0".repeat(17))) {
      var query = ListClientsRequest.newBuilder().setPrefix(prefix).build();
      assertThat(world.refusal(world.operator.listClients(query)))
          .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }
  }
}
