package io.leasefs.master.service;

import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Checksums;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.Concatenation;
import io.leasefs.master.state.EvictedClients;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.StateReads;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.AnnounceResponse;
import io.leasefs.server.security.TokenSigner;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The client API of one listener, which answers simple requests and passes the others to the
 * service for their kind. Changes run on the control loop; lookups do not. Thread-safe and
 * non-blocking.
 */
public final class ClientService implements MasterApi {
  private static final Scope EVERYTHING = Scope.ofSubtree(FilePath.ROOT);

  private final ControlLoop loop;
  private final Recalls recalls;
  private final ControlSettings settings;
  private final StateReads state;
  private final CacheLookups cacheLookups;
  private final CacheReleases cacheReleases;
  private final SmallFileService smallFiles;
  private final EditService edits;
  private final ExclusiveWriterService exclusiveWriters;
  private final ChangeService changes;
  private final Ownership ownership;
  private final NameFilter names;
  private final ClientContacts contacts;
  private final OpenFileService openFiles;
  private final SpareService spares;
  private final LayoutService chunks;
  private final LongSupplier wallMillis;
  private final Requests requests;
  private final SnapshotService snapshots;
  private final MirrorService mirrors;

  /**
   * Creates the service of one listener.
   *
   * @param side selects which of a server's two addresses its clients receive
   * @param staleOk whether lookups use the local state even if it may be out of date
   */
  public ClientService(
      ControlLoop loop,
      ControlSettings settings,
      StateReads state,
      LongSupplier wallMillis,
      Function<Endpoints, ServerAddress> side,
      boolean staleOk,
      Optional<TokenSigner> signer) {
    this.loop = loop;
    this.recalls = new Recalls(loop, state);
    this.settings = settings;
    this.state = state;
    this.ownership = new Ownership(state);
    this.names = new NameFilter(state);
    this.contacts = new ClientContacts(loop);
    Layouts layouts = new Layouts(side, loop);
    this.cacheLookups = new CacheLookups(loop, layouts, signer);
    this.cacheReleases = new CacheReleases(loop, cacheLookups, ownership);
    this.exclusiveWriters = new ExclusiveWriterService(loop, layouts);
    this.changes = new ChangeService(loop);
    this.edits = new EditService(loop, layouts);
    this.smallFiles = new SmallFileService(loop, layouts, changes);
    this.requests = new Requests(loop, state, staleOk);
    this.snapshots = new SnapshotService(loop, requests);
    this.mirrors = new MirrorService(loop);
    this.openFiles =
        new OpenFileService(loop, settings, state, layouts, edits, ownership, requests);
    this.spares = new SpareService(loop, layouts);
    this.chunks = new LayoutService(loop, state, layouts, signer, requests);
    this.wallMillis = wallMillis;
  }

  @Override
  public CompletableFuture<Greeting> greet(
      ClientId client, Locality locality, ClientDescription description) {
    contacts.greeted(client, description);
    return requests.lookUp(view -> {
      String cluster =
          view.clusterId()
              .orElseThrow(() ->
                  new LeaseFsException(
                      ErrorCode.STARTING, "the cluster is being initialized", "try again"));
      return new Greeting(
          cluster,
          settings.version(),
          loop.role().leader().orElse(settings.self()),
          loop.role().term(),
          Ordinal.generation(view.lastApplied()),
          view.newestForgetting(),
          settings.terms().ttlNanos(),
          settings.chunkBytes(),
          settings.replication(),
          /* smallFiles= */ true,
          /* fileDetails= */ true,
          view.featureLevel(),
          view.hosts().rackOf(locality).orElse(""));
    });
  }

  @Override
  public CompletableFuture<AnnounceResponse> announce(AnnounceRequest announcement) {
    // MasterGroupServer adds the masters, as it adds the leader's address to a refusal.
    return contacts
        .announced(announcement)
        .thenApply(nanos -> {
          ClientKey key = new ClientKey(announcement.getClient());
          if (!announcement.getClosing() && state.read(view -> view.evicted().contains(key))) {
            throw EvictedClients.refusal(ErrorCode.FENCED, key);
          }
          String cluster = state.read(view -> view.clusterId().orElse(""));
          return AnnounceResponse.newBuilder()
              .setIntervalNanos(nanos)
              .setClusterId(cluster)
              .build();
        });
  }

  @Override
  public CompletableFuture<OpenFile> create(RequestId id, CreateFile request, Locality writer) {
    return names.of(openFiles.create(id, request, writer), request.path());
  }

  @Override
  public CompletableFuture<SmallFiles.Reservation> reserveChunks(
      RequestId id, int count, int replication, List<ServerId> avoid, Locality writer) {
    return Requests.isValidReplication(replication)
        ? smallFiles.reserve(id, count, replication, avoid, writer)
        : Requests.invalid(Requests.invalidReplication(replication));
  }

  @Override
  public CompletableFuture<SmallFiles.BatchResult> writeFiles(
      RequestId id, SmallFiles.Batch batch) {
    for (SmallFiles.Change change : batch.members()) {
      if (change instanceof SmallFiles.Close close) {
        ownership.checkOpening(close.file(), close.openNumber());
      }
    }
    for (SmallFiles.Change change : batch.changes()) {
      if (change instanceof Delegating.Changes held) {
        ownership.checkSession(held.session());
      }
    }
    return names.of(smallFiles.write(id, batch), batch);
  }

  @Override
  public CompletableFuture<OpenFile> openForWrite(RequestId id, FilePath path, long token) {
    return names.of(openFiles.openForWrite(id, path, token), path);
  }

  @Override
  public CompletableFuture<OpenFile> reopenForWrite(
      RequestId id, FilePath path, long token, FileId file) {
    return names.of(openFiles.reopenForWrite(id, path, token, file), path);
  }

  @Override
  public CompletableFuture<AddedChunk> addChunk(
      RequestId id,
      FileId file,
      int afterIndex,
      Optional<ChunkSeal> seal,
      int neededBytes,
      Locality writer) {
    return names.of(
        neededBytes < 0
            ? Requests.invalid("negative length: " + neededBytes)
            : openFiles.addChunk(id, file, afterIndex, seal, neededBytes, writer),
        file);
  }

  @Override
  public CompletableFuture<AddedChunk> allocateSpare(
      RequestId id, FileId file, ChunkHandle predecessor, Locality writer) {
    return names.of(spares.allocate(id, file, predecessor, writer), file);
  }

  @Override
  public CompletableFuture<Optional<ChunkLayout>> attachSpare(
      RequestId id, FileId file, ChunkHandle spare, ChunkSeal predecessorSeal) {
    return names.of(spares.attach(id, file, spare, predecessorSeal), file);
  }

  @Override
  public CompletableFuture<FileLayout> locateWrite(FileId file, long openNumber, long offset) {
    ownership.checkOpening(file, openNumber);
    return names.of(
        offset < 0
            ? Requests.invalid("negative offset: " + offset)
            : edits
                .prepareWrite(file, openNumber, offset)
                .thenCompose(
                    _ -> requests.lookUp(view -> edits.locate(view, file, openNumber, offset))),
        file);
  }

  @Override
  public CompletableFuture<Void> truncate(
      RequestId id, FileId file, long lengthBytes, boolean skipTrash) {
    return names.of(
        lengthBytes < 0
            ? Requests.invalid("negative length: " + lengthBytes)
            : edits.truncate(id, file, lengthBytes, skipTrash),
        file);
  }

  @Override
  public CompletableFuture<Void> makeHole(RequestId id, FileId file, HoleChange change) {
    return names.of(edits.makeHole(id, file, change), file);
  }

  @Override
  public CompletableFuture<OpenFile> openExclusive(RequestId id, FilePath path) {
    return names.of(exclusiveWriters.open(id, path), path);
  }

  @Override
  public CompletableFuture<OpenFile> getOpening(FileId file, long openNumber) {
    ownership.checkOpening(file, openNumber);
    return names.of(
        requests.lookUp(view -> exclusiveWriters.opening(view, file, openNumber)), file);
  }

  @Override
  public CompletableFuture<Boolean> recoverLease(RequestId id, FilePath path) {
    return names.of(exclusiveWriters.recover(id, path), path);
  }

  @Override
  public CompletableFuture<Boolean> isFileClosed(FilePath path) {
    return names.of(
        requests.lookUp(
            Scope.ofPath(path),
            Requests.checked(
                access -> access.check(path, 0),
                view -> ExclusiveWriterService.isClosed(view, path))),
        path);
  }

  @Override
  public CompletableFuture<FileStatus> concat(
      RequestId id, FilePath target, List<FilePath> sources) {
    return names.of(
        EditService.retriedWhileBusy(
            requests.mutateFile(
                id,
                (_, call) -> {
                  Concatenation.checkSize(sources);
                  return new Operation.Concat(
                      call, target, sources, wallMillis.getAsLong(), /* countsMoves= */ true);
                })),
        Stream.concat(Stream.of(target), sources.stream()).toArray(FilePath[]::new));
  }

  @Override
  public CompletableFuture<FileStatus> move(
      RequestId id, FilePath from, FilePath to, RenameMode mode) {
    return names.of(changes.change(id, from, new PathChange.Rename(to, mode)), from, to);
  }

  @Override
  public CompletableFuture<FileStatus> close(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      Optional<Publication> publication,
      boolean endSession) {
    return names.of(
        openFiles.close(id, file, openNumber, sealed, publication, Optional.empty(), endSession),
        new SmallFiles.Close(
            file,
            openNumber,
            Optional.empty(),
            publication,
            /* exclusive= */ false,
            Optional.empty()));
  }

  @Override
  public CompletableFuture<FileStatus> closeWritten(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      long writtenMillis,
      boolean endSession) {
    return names.of(
        openFiles.close(
            id, file, openNumber, sealed, Optional.empty(), Optional.of(writtenMillis), endSession),
        file);
  }

  @Override
  public CompletableFuture<FileLayout> layout(FilePath path, int fromIndex, int limit) {
    return names.of(chunks.layout(path, fromIndex, limit), path);
  }

  @Override
  public CompletableFuture<FileLayout> layout(FileId file, int fromIndex, int limit) {
    return names.of(chunks.layout(file, fromIndex, limit), FilePath.ofId(file));
  }

  @Override
  public CompletableFuture<ChunkLayout> chunkLayout(
      ChunkHandle chunk, long knownVersion, long waitNanos) {
    return names.ofChunk(chunks.chunkLayout(chunk, knownVersion, waitNanos));
  }

  @Override
  public CompletableFuture<ChunkTokens.Token> chunkToken(ChunkTokens.Request request) {
    return chunks.chunkToken(request);
  }

  @Override
  public CompletableFuture<Void> reportSilent(
      ChunkHandle chunk, long version, boolean connectionReset) {
    return chunks.reportSilent(chunk, version, connectionReset);
  }

  @Override
  public CompletableFuture<Void> reportDamaged(ChunkHandle chunk, ServerId server, long block) {
    return chunks.reportDamaged(chunk, server, block);
  }

  @Override
  public CompletableFuture<Void> reportActivity(ClientId client, ActivityReport report) {
    return contacts.reported(client, report)
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.failedFuture(loop.notServing());
  }

  @Override
  public CompletableFuture<Long> renew(
      ClientId client, SessionId session, Optional<ActivityReport> activity) {
    CompletableFuture<Long> renewal = renewSession(client, session);
    activity.ifPresent(report -> contacts.reported(client, report));
    return renewal;
  }

  private CompletableFuture<Long> renewSession(ClientId client, SessionId session) {
    ownership.checkSession(session);
    contacts.renewed(ClientKey.of(client), settings.clientTtlNanos() / 10);
    return loop.urgently((leader, answer) -> {
      // Also without TLS: the lease table holds the chunkservers' sessions too.
      if (state
          .read(view -> view.session(session))
          .filter(entry -> !entry.client().equals(Optional.of(client)))
          .isPresent()) {
        throw new LeaseFsException(
            ErrorCode.UNKNOWN_SESSION, "client " + client + " has no session " + session);
      }
      ClientKey key = ClientKey.of(client);
      if (state.read(view -> view.evicted().contains(key))) {
        // UNKNOWN_SESSION makes a writer leave its session, so it must wait for the end.
        boolean alive = state.read(view -> view.session(session)).isPresent();
        throw EvictedClients.refusal(alive ? ErrorCode.FENCED : ErrorCode.UNKNOWN_SESSION, key);
      }
      boolean heard = leader.leaseTable.heard(session, leader.clock.nanos());
      if (!heard && loop.alone()) {
        throw unknownSession(session);
      }
      leader.log.afterBarrier((good, failure) -> {
        if (failure != null) {
          answer.completeExceptionally(failure);
        } else if (!good) {
          answer.completeExceptionally(loop.notServing());
        } else if (!leader.leaseTable.knows(session) || leader.leaseTable.isEnding(session)) {
          answer.completeExceptionally(unknownSession(session));
        } else {
          answer.complete(settings.clientTtlNanos());
        }
      });
    });
  }

  @Override
  public CompletableFuture<Caching.Session> openCacheSession(
      ClientId client, String name, int maxLeases) {
    ownership.checkClient(client);
    contacts.named(client, name);
    Optional<Identity> caller = Caller.current();
    return loop.later(
        (leader, reply) -> leader.caches.openSession(client, name, maxLeases, caller, reply));
  }

  @Override
  public CompletableFuture<Caching.Renewal> renewCacheSession(
      Caching.Session session, long acknowledged, Optional<ActivityReport> activity) {
    CompletableFuture<Caching.Renewal> renewal = renewCache(session, acknowledged);
    activity.ifPresent(report -> contacts.reported(session.client(), report));
    return renewal;
  }

  private CompletableFuture<Caching.Renewal> renewCache(
      Caching.Session session, long acknowledged) {
    ownership.checkSession(session.id());
    contacts.renewed(ClientKey.of(session.client()), settings.terms().ttlNanos() / 2);
    if (contacts.lacksName(session.client())) { // An earlier leader has opened the session.
      state
          .read(view -> view.cacheSession(session.id()))
          .filter(entry -> entry.client().equals(session.client()))
          .ifPresent(entry -> contacts.named(entry.client(), entry.name()));
    }
    return loop.urgently(
        (leader, reply) -> leader.caches.renewSession(session, acknowledged, reply));
  }

  @Override
  public CompletableFuture<Void> closeCacheSession(Caching.Session session) {
    ownership.checkSession(session.id());
    return loop.urgently((leader, reply) -> {
      leader.caches.closeSession(session);
      reply.complete(null);
    });
  }

  @Override
  public CompletableFuture<Caching.Lookup> cacheLookup(
      Caching.Session session, FilePath path, int maxChunks) {
    ownership.checkSession(session.id());
    return names.of(cacheLookups.lookUp(session, path, maxChunks, Caller.current()), path);
  }

  @Override
  public CompletableFuture<Caching.Listing> cacheList(
      Caching.Session session, FilePath directory, String after, int limit) {
    ownership.checkSession(session.id());
    return names.of(
        cacheLookups.list(session, directory, after, limit, Caller.current()), directory);
  }

  @Override
  public CompletableFuture<Caching.FilesWritten> cacheWriteFiles(
      RequestId id, SmallFiles.Batch batch, Caching.Release release) {
    return cacheReleases.around(release, () -> writeFiles(id, batch), Caching.FilesWritten::new);
  }

  @Override
  public CompletableFuture<Delegating.Session> openDelegationSession(ClientId client, String name) {
    ownership.checkClient(client);
    contacts.named(client, name);
    Optional<Identity> caller = Caller.current();
    return loop.later(
        (leader, reply) -> leader.caches.openDelegationSession(client, name, caller, reply));
  }

  @Override
  public CompletableFuture<Caching.Lookup> delegate(Caching.Session session, FilePath directory) {
    ownership.checkSession(session.id());
    return names.of(cacheLookups.delegate(session, directory, Caller.current()), directory);
  }

  @Override
  public CompletableFuture<Delegating.Allowance> requestAllowance(
      Caching.Session session, FilePath directory) {
    ownership.checkSession(session.id());
    return loop.later(
        (leader, reply) -> leader.caches.allowances().request(session, directory, reply));
  }

  @Override
  public CompletableFuture<FileStatus> stat(FilePath path) {
    Optional<Identity> caller = Caller.current();
    return names.of(
        requests.lookUpUnderLease(
            Scope.ofPath(path),
            view -> {
              FileAccess access = view.access(caller);
              access.check(path, 0);
              return access.withXattrs(view.stat(path));
            }),
        path);
  }

  @Override
  public CompletableFuture<List<FileStatus>> list(FilePath path, String after, int limit) {
    Optional<Identity> caller = Caller.current();
    return names.of(
        requests.lookUpUnderLease(
            new Scope(path, Scope.Depth.ENTRIES),
            view -> {
              FileAccess access = view.access(caller);
              access.checkList(path);
              return view.list(path, after, Math.clamp(limit, 1, 10_000)).stream()
                  .map(access::withXattrs)
                  .toList();
            }),
        path);
  }

  @Override
  public CompletableFuture<FileStatus> mkdir(
      RequestId id, FilePath path, boolean parents, int mode) {
    return names.of(changes.change(id, path, new PathChange.Mkdir(parents, mode)), path);
  }

  @Override
  public CompletableFuture<FileStatus> rename(
      RequestId id, FilePath from, FilePath to, boolean replace) {
    return names.of(changes.change(id, from, new PathChange.Rename(to, replace)), from, to);
  }

  @Override
  public CompletableFuture<Void> delete(
      RequestId id, FilePath path, boolean recursive, boolean skipTrash) {
    return names.of(
        changes.changeWithoutStatus(
            id, path, new PathChange.Delete(recursive, skipTrash, /* expendable= */ false)),
        path);
  }

  @Override
  public CompletableFuture<Void> deleteExpendable(RequestId id, FilePath path) {
    return names.of(
        changes.changeWithoutStatus(
            id,
            path,
            new PathChange.Delete(
                /* recursive= */ false, /* skipTrash= */ false, /* expendable= */ true)),
        path);
  }

  @Override
  public CompletableFuture<FileStatus> restore(RequestId id, FilePath path) {
    return names.of(changes.change(id, path, new PathChange.Restore()), path);
  }

  @Override
  public CompletableFuture<FileStatus> setAttributes(
      RequestId id, FilePath path, Attributes attributes) {
    return names.of(
        changes.change(
            id,
            path,
            new PathChange.SetAttributes(
                attributes.replication(), attributes.mode(), attributes.modifiedMillis())),
        path);
  }

  @Override
  public CompletableFuture<TrashPage> listTrash(long cursor) {
    Optional<Identity> caller = Caller.current();
    return requests.lookUp(EVERYTHING, view -> view.trash(cursor, caller));
  }

  @Override
  public CompletableFuture<Versions.Page> listVersions(Versions.Query query) {
    Optional<Identity> caller = Caller.current();
    return requests.lookUp(Scope.ofSubtree(query.path()), view -> view.versions(query, caller));
  }

  @Override
  public CompletableFuture<Changes.Page> listChanges(Changes.Query query) {
    Optional<Identity> caller = Caller.current();
    return requests.lookUp(Scope.ofSubtree(query.path()), view -> view.changes(query, caller));
  }

  @Override
  public CompletableFuture<Following.Page> followChanges(Following.Query query) {
    Optional<Identity> caller = Caller.current();
    if (query.mode() == Following.Mode.OPEN) {
      return requests.lookUp(
          Scope.ofSubtree(query.directory()), view -> view.follow(query, caller));
    }
    if (query.waitNanos() <= 0) {
      return requests.lookUp(view -> view.follow(query, caller));
    }
    // Once the state is confirmed, it has all that the reader has seen, even if the term ends.
    return requests
        .lookUp(StateView::lastApplied)
        .thenCompose(
            _ -> loop.later((leader, reply) -> leader.followers.add(query, caller, reply)));
  }

  @Override
  public CompletableFuture<KeyVersions.Page> listKeyVersions(KeyVersions.Query query) {
    Optional<Identity> caller = Caller.current();
    Function<StateView, KeyVersions.Page> reads = view -> view.keyVersions(query, caller);
    return query.listsObjects()
        ? requests.lookUpUnderLease(Scope.ofSubtree(query.directory()), reads)
        : requests.lookUp(
            new Scope(query.path(), !query.find() || !query.names().isEmpty()), reads);
  }

  @Override
  public CompletableFuture<Checksums.Page> checksums(Checksums.Request request) {
    Optional<Identity> caller = Caller.current();
    return requests.lookUp(view -> view.checksums(request, caller));
  }

  @Override
  public CompletableFuture<Integer> emptyTrash(RequestId id, long olderThanMillis) {
    // An earlier leader's clock may have been ahead of this one.
    long before =
        olderThanMillis <= 0 ? Long.MAX_VALUE : wallMillis.getAsLong() - olderThanMillis + 1;
    return new TrashEmptying(loop, id, Caller.current(), before).start();
  }

  @Override
  public CompletableFuture<Usage> usage(FilePath path) {
    return names.of(
        requests.lookUp(
            Scope.ofSubtree(path),
            Requests.checked(
                access -> access.checkUsage(path), view -> view.usageWithOpenChunks(path))),
        path);
  }

  @Override
  public CompletableFuture<FileStatus> setOwner(
      RequestId id, FilePath path, Optional<String> owner, Optional<String> group) {
    return names.of(changes.change(id, path, new PathChange.SetOwner(owner, group)), path);
  }

  @Override
  public CompletableFuture<Void> checkAccess(FilePath path, int bits) {
    return names.of(
        (bits & ~FileMode.ALL) != 0
            ? Requests.invalid("access is 0 to 7, not " + bits)
            : requests
                .lookUp(
                    Scope.ofPath(path),
                    Requests.checked(
                        access -> access.check(path, bits),
                        view -> {
                          if ((bits & FileMode.WRITE) != 0) {
                            view.checkMirrorAllowsWrite(path);
                          }
                          return view.lookUp(path);
                        }))
                .thenAccept(_ -> {}),
        path);
  }

  @Override
  public CompletableFuture<Void> checkDelete(FilePath path) {
    return names.of(
        requests
            .lookUp(
                Scope.ofSubtree(path),
                Requests.checked(access -> access.checkDelete(path), _ -> true))
            .thenAccept(_ -> {}),
        path);
  }

  @Override
  public CompletableFuture<PathChange.Result> changePath(
      RequestId id, FilePath path, PathChange change) {
    return names.of(changes.changePath(id, path, change), change.at(path));
  }

  @Override
  public CompletableFuture<Void> setQuota(RequestId id, FilePath path, Quota quota) {
    return names.of(changes.changeWithoutStatus(id, path, new PathChange.SetQuota(quota)), path);
  }

  @Override
  public CompletableFuture<QuotaUsage> quota(FilePath path) {
    // Without a quota, a statfs of the root must not wait for every holder in the cluster.
    boolean limited =
        state.read(view -> view.conditions(path)).contains(Delegating.Condition.UNDER_QUOTA);
    return names.of(
        requests.lookUp(
            new Scope(path, limited),
            Requests.checked(access -> access.checkQuotaUsage(path), view -> view.quota(path))),
        path);
  }

  @Override
  public CompletableFuture<FileStatus> createSnapshot(
      RequestId id, FilePath directory, String name) {
    return names.of(snapshots.createSnapshot(id, directory, name), directory);
  }

  @Override
  public CompletableFuture<Void> deleteSnapshot(RequestId id, FilePath directory, String name) {
    return names.of(snapshots.deleteSnapshot(id, directory, name), directory);
  }

  @Override
  public CompletableFuture<FileStatus> renameSnapshot(
      RequestId id, FilePath directory, String from, String to) {
    return names.of(snapshots.renameSnapshot(id, directory, from, to), directory);
  }

  @Override
  public CompletableFuture<FileStatus> restoreSnapshot(
      RequestId id, FilePath directory, String name) {
    return names.of(snapshots.restoreSnapshot(id, directory, name), directory);
  }

  @Override
  public CompletableFuture<List<SnapshotStatus>> listSnapshots(
      FilePath directory, boolean recursive, String after, int limit) {
    return names.of(snapshots.listSnapshots(directory, recursive, after, limit), directory);
  }

  @Override
  public CompletableFuture<DiffPage> diffSnapshots(
      FilePath directory, String from, Optional<String> to, Optional<String> cursor) {
    return names.of(snapshots.diffSnapshots(directory, from, to, cursor), directory);
  }

  @Override
  public CompletableFuture<DirectoryComparison> compareDirectories(
      FilePath directory, String from, Optional<String> to, String path, String after) {
    return names.of(snapshots.compareDirectories(directory, from, to, path, after), directory);
  }

  @Override
  public CompletableFuture<DirectoryComparison> matchDirectories(MatchQuery request) {
    return snapshots.matchDirectories(request);
  }

  @Override
  public CompletableFuture<SharerPage> findSharers(SharerQuery request) {
    return snapshots.findSharers(request);
  }

  @Override
  public CompletableFuture<FileStatus> setSnapshotSchedule(
      RequestId id, FilePath directory, Optional<SnapshotSchedule> schedule) {
    return names.of(snapshots.setSnapshotSchedule(id, directory, schedule), directory);
  }

  @Override
  public CompletableFuture<List<ScheduleStatus>> listSnapshotSchedules(FilePath directory) {
    return names.of(snapshots.listSnapshotSchedules(directory), directory);
  }

  @Override
  public CompletableFuture<FileStatus> lockSnapshot(
      RequestId id, FilePath directory, String name, long millis) {
    return names.of(snapshots.lockSnapshot(id, directory, name, millis), directory);
  }

  @Override
  public CompletableFuture<FileStatus> lockSnapshotSchedule(
      RequestId id, FilePath directory, SnapshotSchedule schedule, long millis) {
    return names.of(snapshots.lockSnapshotSchedule(id, directory, schedule, millis), directory);
  }

  @Override
  public CompletableFuture<FileStatus> changeSchedule(ScheduleChange request) {
    return names.of(snapshots.changeSchedule(request), request.directory());
  }

  @Override
  public CompletableFuture<FileStatus> acknowledgeScheduleMove(ScheduleMove request) {
    return names.of(snapshots.acknowledgeScheduleMove(request), request.directory());
  }

  @Override
  public CompletableFuture<SchedulePage> listSchedules(ScheduleQuery request) {
    return names.of(snapshots.listSchedules(request), request.directory());
  }

  @Override
  public CompletableFuture<FileStatus> cloneTree(
      RequestId id, FilePath source, FilePath target, CloneMode mode) {
    return names.of(snapshots.cloneTree(id, source, target, mode), source, target);
  }

  @Override
  public CompletableFuture<Long> changeMirror(RequestId id, MirrorApi.Transition transition) {
    return mirrors.changeMirror(id, transition);
  }

  @Override
  public CompletableFuture<List<MirrorApi.Status>> listMirrors() {
    return mirrors.listMirrors();
  }

  @Override
  public CompletableFuture<Void> reportMirror(
      FilePath directory, long token, MirrorApi.Report report) {
    return names.of(mirrors.reportMirror(directory, token, report), directory);
  }

  @Override
  public CompletableFuture<MirrorApi.Ticket> takeTicket() {
    return mirrors.takeTicket();
  }

  @Override
  public CompletableFuture<SessionId> openLockSession(
      String owner, long ttlNanos, boolean detached, Optional<ClientKey> client) {
    Optional<Identity> caller = Caller.current();
    return loop.later((leader, reply) ->
        leader.locks.openSession(owner, ttlNanos, detached, client, caller, reply));
  }

  @Override
  public CompletableFuture<List<Long>> renewLockSession(
      SessionId session, Optional<ClientKey> client) {
    ownership.checkSession(session);
    client.ifPresent(key ->
        state
            .read(view -> view.locks().session(session))
            .filter(entry -> !entry.detached()) // Short commands renew those.
            .ifPresent(entry -> contacts.renewed(key, entry.ttlNanos() / 2)));
    return loop.urgently((leader, reply) -> leader.locks.renew(session, client, reply));
  }

  @Override
  public CompletableFuture<Void> closeLockSession(SessionId session) {
    ownership.checkSession(session);
    return loop.later((leader, reply) -> leader.locks.closeSession(session, reply));
  }

  @Override
  public CompletableFuture<Long> acquireLock(LockRequest request, long waitNanos) {
    ownership.checkSession(request.claim().session());
    return loop.later((leader, reply) -> leader.locks.acquire(request, waitNanos, reply));
  }

  @Override
  public CompletableFuture<Void> releaseLock(String name, ClaimId claim) {
    ownership.checkSession(claim.session());
    return loop.later((leader, reply) -> leader.locks.release(name, claim, reply));
  }

  @Override
  public CompletableFuture<Optional<LockRange>> setRangeLock(RangeRequest request) {
    ownership.checkSession(request.claim().session());
    return recalls.beforeLock(
        request.name(), Optional.empty(), (locks, reply) -> locks.setRange(request, reply));
  }

  @Override
  public CompletableFuture<Optional<LockRange>> setDelegatedRangeLock(
      SessionId delegations, RangeRequest request) {
    ownership.checkSession(delegations);
    ownership.checkSession(request.claim().session());
    return recalls.beforeLock(
        request.name(), Optional.of(delegations), (locks, reply) -> locks.setRange(request, reply));
  }

  @Override
  public CompletableFuture<Optional<LockRange>> testDelegatedRangeLock(
      SessionId delegations, SessionId session, String name, LockRange range) {
    ownership.checkSession(delegations);
    ownership.checkSession(session);
    return recalls.beforeLock(
        name,
        Optional.of(delegations),
        (locks, reply) -> locks.testRange(session, name, range, 0, reply));
  }

  @Override
  public CompletableFuture<Optional<LockRange>> testRangeLock(
      SessionId session, String name, LockRange range, long waitNanos) {
    ownership.checkSession(session);
    return recalls.beforeLock(
        name,
        Optional.empty(),
        (locks, reply) -> locks.testRange(session, name, range, waitNanos, reply));
  }

  @Override
  public CompletableFuture<Void> revokeLock(String name, long token) {
    ownership.checkLock(name, token);
    return loop.later((leader, reply) -> leader.locks.revoke(name, token, reply));
  }

  @Override
  public CompletableFuture<Optional<LockStatus>> getLock(
      String name, long knownToken, long waitNanos) {
    return loop.later((leader, reply) -> leader.locks.get(name, knownToken, waitNanos, reply));
  }

  @Override
  public CompletableFuture<List<LockStatus>> listLocks(String after, int limit) {
    return loop.later((leader, reply) -> leader.locks.list(after, limit, reply));
  }

  private static LeaseFsException unknownSession(SessionId session) {
    return new LeaseFsException(
        ErrorCode.UNKNOWN_SESSION, "session " + session + " has ended", null);
  }
}
