package io.leasefs.master.clients;

import static io.leasefs.common.api.Clients.MAX_HOLDINGS;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_ACTIVE;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_EVICTED;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_EVICTING;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_SILENT;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_DELEGATION;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_EXCLUSIVE_WRITER;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_FILE_LOCK;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_LOCK;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_PUT;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_REPORTED_OPEN;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_WRITER;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.cache.lease.CacheHolders;
import io.leasefs.master.clients.ClientRegistry.Entry;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.ClientReads;
import io.leasefs.master.state.LockTable;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.KnownNames;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.proto.v1.ClientStateProto;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.HoldingKindProto;
import io.leasefs.proto.v1.HoldingProto;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Answers one caller's question about clients, from the registry and the logged sessions. A user
 * sees only that user's clients. Control loop only; it must not be kept beyond the read of its
 * view.
 */
public final class ClientListing {
  /** A page ends after this many clients, or after this many keys and sessions were looked at. */
  static final int PAGE = 250;

  static final int MAX_STEPS = 2_000;

  /** Precedes the target's name in the name of a put's hidden file. */
  private static final Pattern UNFINISHED_PUT =
      Pattern.compile("/" + Pattern.quote(FilePath.HIDDEN_PREFIX) + "[0-9a-f]{16}-(?=[^/]+\\z)");

  private final StateView view;
  private final ClientReads logged;
  private final ClientRegistry registry;
  private final CacheHolders caches;
  private final Optional<Identity> caller;
  private final KnownNames names;
  private final long termStartNanos;
  private final long now;
  private int steps;

  /** The parts of a client that the caller may see. */
  private record Client(
      ClientKey key,
      String identity,
      Optional<Entry> entry,
      List<SessionId> writers,
      List<CacheHolder> caches,
      List<SessionId> lockers) {}

  public ClientListing(
      StateView view,
      ClientRegistry registry,
      CacheHolders caches,
      Optional<Identity> caller,
      long termStartNanos,
      long now) {
    this.view = view;
    this.logged = new ClientReads(view);
    this.registry = registry;
    this.caches = caches;
    this.caller = caller;
    this.names = view.access(caller).knownNames(List.of(), /* opened= */ false);
    this.termStartNanos = termStartNanos;
    this.now = now;
  }

  public ListClientsResponse page(ListClientsRequest query) {
    ClientKey first = ClientKey.first(query.getPrefix());
    ClientKey last = ClientKey.last(query.getPrefix());
    List<ClientStatusProto> found = new ArrayList<>();
    ClientKey visited = first;
    // The default is the lowest key.
    ClientKey from = new ClientKey(query.getFrom());
    Optional<ClientKey> next = ceiling(from.compareTo(first) > 0 ? from : first, last);
    while (next.isPresent() && found.size() < PAGE && steps++ < MAX_STEPS) {
      ClientKey key = next.get();
      find(key)
          .filter(one -> query.getAll() || isPresent(one))
          .map(this::status)
          .ifPresent(found::add);
      visited = key;
      next = key.equals(last) ? Optional.empty() : ceiling(new ClientKey(key.value() + 1), last);
    }
    ListClientsResponse.Builder page = ListClientsResponse.newBuilder().addAllClients(found);
    if (next.isPresent()) {
      page.setNext(between(visited, next.get()).value());
    }
    return page.build();
  }

  /**
   * The roundest key above one and up to the other, so that a cursor gives away no client's key.
   */
  private static ClientKey between(ClientKey visited, ClientKey next) {
    return new ClientKey(next.value() & -Long.highestOneBit(visited.value() ^ next.value()));
  }

  /** Fails with NOT_FOUND if the client is unknown, or another user's. */
  public GetClientResponse details(ClientKey key) {
    Client client =
        find(key)
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.NOT_FOUND, "no client " + key, "see 'leasefs client ls'"));
    List<HoldingProto> holdings = new ArrayList<>();
    for (SessionId session : client.writers()) {
      logged.openFiles(session).stream()
          .limit(MAX_HOLDINGS - holdings.size())
          .forEach(file -> holdings.add(writing(file)));
    }
    client.caches().stream()
        .flatMap(holder -> holder.directories().stream())
        .limit(MAX_HOLDINGS)
        .forEach(path ->
            holdings.add(Clients.holding(HOLDING_KIND_DELEGATION, names.shown(path).text())));
    heldLocks(client).limit(MAX_HOLDINGS).map(this::lock).forEach(holdings::add);
    client.writers().stream()
        .flatMap(session -> logged.heldFiles(session).stream().limit(MAX_HOLDINGS))
        .limit(MAX_HOLDINGS)
        .forEach(file -> holdings.add(Clients.holding(HOLDING_KIND_REPORTED_OPEN, name(file))));
    return GetClientResponse.newBuilder()
        .setStatus(status(client))
        .addAllHoldings(holdings)
        .build();
  }

  /** Empty if the client is unknown, or another user's. */
  public Optional<ClientStatusProto> status(ClientKey key) {
    return find(key).map(this::status);
  }

  private ClientStatusProto status(Client client) {
    Optional<Entry> entry = client.entry();
    int locks = (int) heldLocks(client).count();
    steps += locks;
    return ClientStatusProto.newBuilder()
        .setClient(client.key().value())
        .setState(state(client))
        .setDescription(
            ClientsCodec.toProto(
                entry.map(one -> one.descriptionAt(now)).orElse(ClientDescription.UNKNOWN)))
        .setSessionName(sessionName(client))
        .setIdentity(client.identity())
        .setAddress(entry.map(one -> one.origin().address()).orElse(""))
        .setSilentMillis(
            Math.max(0, now - entry.map(Entry::heardNanos).orElse(termStartNanos)) / 1_000_000)
        .setOpenFiles(openFiles(client))
        .setLocks(locks)
        .setDelegations(leases(client, /* delegations= */ true))
        .setCacheLeases(leases(client, /* delegations= */ false))
        .setHeldFiles(heldFiles(client))
        .build();
  }

  private ClientStateProto state(Client client) {
    if (view.evicted().contains(client.key())) {
      return view.evicted().isFinished(client.key()) ? CLIENT_STATE_EVICTED : CLIENT_STATE_EVICTING;
    }
    return client.entry().map(one -> one.state(now)).orElse(CLIENT_STATE_SILENT);
  }

  private Optional<ClientKey> ceiling(ClientKey from, ClientKey last) {
    return Stream.concat(Stream.ofNullable(registry.ceiling(from)), logged.ceiling(from).stream())
        .min(Comparator.naturalOrder())
        .filter(key -> key.compareTo(last) <= 0);
  }

  private Optional<Client> find(ClientKey key) {
    List<SessionId> writers = visible(logged.writeSessions(key));
    List<SessionId> lockers = visible(view.locks().sessionsOf(key));
    List<SessionId> caching =
        visible(logged.cacheSessions(key).stream().map(CacheSessionEntry::session).toList());
    Optional<SessionId> any =
        Stream.of(writers, lockers, caching).flatMap(List::stream).findFirst();
    Optional<String> owner = any.flatMap(view.identities()::owner);
    // One identity's description must not appear under the name of another.
    Optional<Entry> entry =
        registry
            .find(key, now)
            .filter(one -> maySee(one.origin().identity()))
            .filter(one -> owner.map(one.origin().identity()::equals).orElse(true));
    if (any.isEmpty() && entry.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Client(
            key,
            owner.or(() -> entry.map(one -> one.origin().identity())).orElse(""),
            entry,
            writers,
            caching.stream().map(caches::find).filter(Objects::nonNull).toList(),
            lockers));
  }

  private List<SessionId> visible(List<SessionId> sessions) {
    steps += sessions.size();
    return sessions.stream().filter(this::maySee).toList();
  }

  /** A write session alone does not count, because it outlives each short command. */
  private boolean isPresent(Client client) {
    return client
            .entry()
            .filter(one -> one.lasting() && one.state(now) == CLIENT_STATE_ACTIVE)
            .isPresent()
        || !client.caches().isEmpty()
        || !client.lockers().isEmpty()
        || openFiles(client) > 0
        || heldFiles(client) > 0;
  }

  private String sessionName(Client client) {
    return Stream.of(
            client.caches().stream().map(holder -> holder.session().name()),
            client.entry().stream().map(Entry::sessionName).filter(name -> !name.isEmpty()),
            client.lockers().stream()
                .flatMap(session -> view.locks().session(session).stream())
                .map(LockTable.Session::owner))
        .flatMap(texts -> texts)
        .findFirst()
        .orElse("");
  }

  /** The names of the locks that it holds, without those that it waits for. */
  private Stream<String> heldLocks(Client client) {
    return client.lockers().stream()
        .flatMap(session ->
            Stream.concat(
                view.locks().claimsOf(session).stream()
                    .filter(claim -> claim.token() != 0)
                    .map(LockTable.Claim::name),
                view.locks().ranges().namesOf(session).stream()));
  }

  private HoldingProto lock(String name) {
    return Delegating.lockedFile(name)
        .map(file -> Clients.holding(HOLDING_KIND_FILE_LOCK, name(file)))
        .orElse(Clients.holding(HOLDING_KIND_LOCK, name));
  }

  private int openFiles(Client client) {
    return client.writers().stream().mapToInt(session -> logged.openFiles(session).size()).sum();
  }

  private int heldFiles(Client client) {
    return client.writers().stream().mapToInt(session -> logged.heldFiles(session).size()).sum();
  }

  private static int leases(Client client, boolean delegations) {
    return client.caches().stream()
        .filter(holder -> holder.session().delegates() == delegations)
        .mapToInt(CacheHolder::leaseCount)
        .sum();
  }

  private HoldingProto writing(FileId file) {
    String name = name(file);
    Matcher put = UNFINISHED_PUT.matcher(name);
    return put.find()
        ? Clients.holding(HOLDING_KIND_PUT, put.replaceFirst("/"))
        : Clients.holding(writerKind(file), name);
  }

  private HoldingKindProto writerKind(FileId file) {
    boolean exclusive =
        view.file(file).stream()
            .flatMap(entry -> entry.openings().stream().limit(1))
            .anyMatch(FileEntry.Opening::exclusive);
    return exclusive ? HOLDING_KIND_EXCLUSIVE_WRITER : HOLDING_KIND_WRITER;
  }

  private String name(FileId file) {
    return view.path(file).map(names::shown).orElse(FilePath.ofId(file)).text();
  }

  boolean maySee(SessionId session) {
    return maySee(view.identities().owner(session).orElse(""));
  }

  private boolean maySee(String owner) {
    return caller.map(one -> one.isSuperuser() || one.name().equals(owner)).orElse(true);
  }
}
