package io.leasefs.master.service;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.heartbeat.HeartbeatService;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AddChunk;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CloseFile;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.Mkdir;
import io.leasefs.master.log.Operation.OpenForWrite;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.Rename;
import io.leasefs.master.log.Operation.Restore;
import io.leasefs.master.log.Operation.SetAttributes;
import io.leasefs.master.log.OperationResult.Added;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.log.OperationResult.Opened;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.state.Concatenation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.namespace.FileAccess;
import io.leasefs.master.state.namespace.FileEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.StateReads;
import io.leasefs.server.security.TokenSigner;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The client API of one listener. Changes run on the control loop; lookups do not. Thread-safe and
 * non-blocking.
 */
public final class ClientService implements MasterApi {
  /** The longest that a lookup may wait. */
  private static final long MAX_WAIT_NANOS = 60_000_000_000L;

  /** The limit for new requests; older files may have more replicas. */
  private static final int MAX_REPLICATION = 16;

  private final ControlLoop loop;
  private final ControlSettings settings;
  private final StateReads state;
  private final LongSupplier wallMillis;
  private final Layouts layouts;
  private final CacheLookups cacheLookups;
  private final boolean staleOk;
  private final Optional<TokenSigner> signer;
  private final SmallFileService smallFiles;
  private final EditService edits;
  private final ExclusiveWriterService exclusiveWriters;
  private final DeleteService deletes;
  private final Ownership ownership;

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
    this.signer = signer;
    this.staleOk = staleOk;
    this.loop = loop;
    this.settings = settings;
    this.state = state;
    this.ownership = new Ownership(state);
    this.wallMillis = wallMillis;
    this.layouts = new Layouts(side);
    this.cacheLookups = new CacheLookups(loop, layouts);
    this.exclusiveWriters = new ExclusiveWriterService(loop, layouts);
    this.deletes = new DeleteService(loop);
    this.edits = new EditService(loop, layouts);
    this.smallFiles = new SmallFileService(loop, settings, layouts);
  }

  @Override
  public CompletableFuture<Greeting> greet(ClientId client) {
    return lookUp(
        view -> {
          String cluster =
              view.clusterId()
                  .orElseThrow(
                      () ->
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
              true);
        });
  }

  // ------------------------------------------------------------------ files open for writing

  @Override
  public CompletableFuture<OpenFile> create(RequestId id, CreateFile request) {
    int goal = request.replication() == 0 ? settings.replication() : request.replication();
    long capacity = request.chunkBytes() == 0 ? settings.chunkBytes() : request.chunkBytes();
    if (!isGoal(goal)) {
      return invalid(notAGoal(goal));
    }
    if (capacity < ChunkSpec.MIN_CAPACITY || capacity > ChunkSpec.MAX_CAPACITY) {
      return invalid("the chunk size must be 1 MiB to 1 GiB: " + capacity);
    }
    return loop.mutate(
        id,
        (leader, call) -> {
          leader.context().requireHeapRoom();
          List<Placement> places =
              request.firstChunk() ? leader.placer().places(goal, capacity) : List.of();
          return new Operation.CreateFile(
              call,
              request.path(),
              request.parents(),
              goal,
              capacity,
              request.durability(),
              request.mode(),
              places,
              wallMillis.getAsLong(),
              leader.context().role().term());
        },
        (leader, value) -> state.read(view -> created(leader, view, (Opened) value)));
  }

  /**
   * A create succeeds even if the file has been removed or fenced since. The reply then names no
   * chunk, so the first write asks for one and is refused.
   */
  private OpenFile created(LeaderState leader, StateView view, Opened opened) {
    boolean writable = view.file(opened.file()).filter(file -> file.fenceFloor() == 0).isPresent();
    if (writable) {
      return opened(leader, view, opened, 0);
    }
    return new OpenFile(
        Replies.status(view, new Touched(opened.file(), opened.created())),
        opened.session(),
        opened.openNumber(),
        Optional.empty(),
        Optional.empty());
  }

  @Override
  public CompletableFuture<SmallFiles.Reservation> reserveChunks(
      RequestId id, int count, int replication, List<ServerId> avoid) {
    return isGoal(replication)
        ? smallFiles.reserve(id, count, replication, avoid)
        : invalid(notAGoal(replication));
  }

  @Override
  public CompletableFuture<SmallFiles.BatchResult> writeFiles(
      RequestId id, SmallFiles.Batch batch) {
    for (SmallFiles.Change change : batch.changes()) {
      if (change instanceof SmallFiles.Close close) {
        ownership.checkOpening(close.file(), close.openNumber());
      }
    }
    return smallFiles.write(id, batch);
  }

  @Override
  public CompletableFuture<OpenFile> openForWrite(RequestId id, FilePath path, long token) {
    return open(id, path, token, Optional.empty());
  }

  @Override
  public CompletableFuture<OpenFile> reopenForWrite(
      RequestId id, FilePath path, long token, FileId file) {
    return open(id, path, token, Optional.of(file));
  }

  private CompletableFuture<OpenFile> open(
      RequestId id, FilePath path, long token, Optional<FileId> expected) {
    Optional<Identity> caller = Caller.current();
    return loop.mutate(
            id,
            (_, call) -> new OpenForWrite(call, path, token, wallMillis.getAsLong(), expected),
            (_, value) -> (Opened) value)
        .thenApply(opened -> state.read(view -> checkRepeat(view, opened, token, caller)))
        .thenCompose(
            opened ->
                loop.urgently(
                    (leader, reply) -> forward(prepare(leader, opened, path, token), reply)));
  }

  /**
   * A repeated request id returns the first result without being logged, so the log has checked
   * neither this request's token nor the caller's present access.
   */
  private static Opened checkRepeat(
      StateView view, Opened opened, long token, Optional<Identity> caller) {
    FileEntry file = view.file(opened.file()).orElseThrow(() -> gone(opened.file()));
    view.access(caller).checkOpenForWrite(opened.file());
    if (token > file.fenceFloor()) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "file " + opened.file() + ": the request id was first used with a smaller token",
          "use a new request id");
    }
    return opened;
  }

  private CompletableFuture<OpenFile> prepare(
      LeaderState leader, Opened opened, FilePath path, long token) {
    CompletableFuture<Boolean> prepared = new CompletableFuture<>();
    leader.opener().prepareLast(opened.chunk(), opened.born(), token, prepared::complete);
    return prepared
        .thenCombine(leader.edits().fence(opened.file(), token), Boolean::logicalAnd)
        .thenApply(
            fenced -> {
              if (!leader.context().serving()) {
                throw notServing();
              }
              if (!fenced) {
                throw notYetFenced(path, token);
              }
              return state.read(view -> opened(leader, view, opened, token));
            });
  }

  private static LeaseFsException notYetFenced(FilePath path, long token) {
    return new LeaseFsException(
        ErrorCode.BUSY,
        path + ": writers with a smaller token than " + token + " are not fenced yet",
        "try again");
  }

  private static <T> void forward(CompletableFuture<T> from, CompletableFuture<T> to) {
    var _ =
        from.whenComplete(
            (value, failure) -> {
              if (failure != null) {
                to.completeExceptionally(failure);
              } else {
                to.complete(value);
              }
            });
  }

  /**
   * The reply to an open. A late retry is refused if a larger token is in force by then, because a
   * chunk created under that token does not check tokens.
   */
  private OpenFile opened(LeaderState leader, StateView view, Opened opened, long token) {
    FileStatus status = view.stat(opened.file()).orElseThrow(() -> gone(opened.file()));
    long fence = view.file(opened.file()).map(FileEntry::fenceFloor).orElse(0L);
    if (token < fence) {
      throw new LeaseFsException(
          ErrorCode.FENCED, status.path() + ": token " + token + " is below " + fence);
    }
    Optional<ChunkEntry> last = last(view, opened.file());
    return new OpenFile(
        status,
        opened.session(),
        opened.openNumber(),
        last.map(chunk -> layouts.chunk(view, chunk, loop.unreachable())),
        opened.born()
            ? last.flatMap(chunk -> firstGrant(leader.context(), chunk))
            : Optional.empty());
  }

  private static Optional<ChunkEntry> last(StateView view, FileId file) {
    List<ChunkHandle> chunks = view.file(file).map(FileEntry::chunks).orElse(List.of());
    return chunks.isEmpty() ? Optional.empty() : view.chunk(chunks.get(chunks.size() - 1));
  }

  /** The grant that the client passes on with a new chunk's first write. */
  private static Optional<LeaseGrant> firstGrant(LeaderContext context, ChunkEntry chunk) {
    return chunk.active().version() == 1 && chunk.lease().isPresent()
        ? Optional.of(HeartbeatService.grant(context, chunk))
        : Optional.empty();
  }

  @Override
  public CompletableFuture<AddedChunk> addChunk(
      RequestId id, FileId file, int afterIndex, Optional<ChunkSeal> seal) {
    Optional<Identity> caller = Caller.current();
    // Stale attributes are harmless, but "not found" must come from current state.
    Optional<FileEntry> known = state.read(view -> view.file(file));
    CompletableFuture<FileEntry> entry =
        known.isPresent()
            ? CompletableFuture.completedFuture(known.get())
            : lookUp(view -> view.file(file).orElseThrow(() -> gone(file)));
    if (seal.isPresent() && state.read(view -> view.wasTruncated(file))) {
      entry = entry.thenCombine(edits.awaitLastSeal(file), (found, _) -> found);
    }
    return entry.thenCompose(
        found ->
            loop.mutate(
                id,
                caller,
                (leader, call) -> {
                  if (leader.edits().isTruncating(file)) {
                    throw new LeaseFsException(ErrorCode.BUSY, "the file is being truncated");
                  }
                  return new AddChunk(
                      call,
                      file,
                      afterIndex,
                      seal,
                      leader.placer().places(found.replication(), found.chunkBytes()),
                      wallMillis.getAsLong());
                },
                (leader, value) -> state.read(view -> added(leader, view, file, (Added) value))));
  }

  private AddedChunk added(LeaderState leader, StateView view, FileId file, Added added) {
    ChunkEntry chunk =
        view.chunk(added.chunk())
            .orElseThrow(
                () ->
                    view.wasTruncated(file)
                        ? new LeaseFsException(
                            ErrorCode.STALE_VERSION, "the file has been truncated")
                        : gone(file));
    return new AddedChunk(
        layouts.chunk(view, chunk, loop.unreachable()),
        added.born() ? firstGrant(leader.context(), chunk) : Optional.empty());
  }

  @Override
  public CompletableFuture<FileLayout> locateWrite(FileId file, long openNumber, long offset) {
    ownership.checkOpening(file, openNumber);
    return offset < 0
        ? invalid("negative offset: " + offset)
        : edits
            .prepareWrite(file, openNumber, offset)
            .thenCompose(_ -> lookUp(view -> edits.locate(view, file, openNumber, offset)));
  }

  @Override
  public CompletableFuture<Void> truncate(RequestId id, FileId file, long lengthBytes) {
    return lengthBytes < 0
        ? invalid("negative length: " + lengthBytes)
        : edits.truncate(id, file, lengthBytes);
  }

  @Override
  public CompletableFuture<OpenFile> openExclusive(RequestId id, FilePath path) {
    return exclusiveWriters.open(id, path);
  }

  @Override
  public CompletableFuture<OpenFile> getOpening(FileId file, long openNumber) {
    ownership.checkOpening(file, openNumber);
    return lookUp(view -> exclusiveWriters.opening(view, file, openNumber));
  }

  @Override
  public CompletableFuture<Boolean> recoverLease(RequestId id, FilePath path) {
    return exclusiveWriters.recover(id, path);
  }

  @Override
  public CompletableFuture<Boolean> isFileClosed(FilePath path) {
    return lookUp(
        checked(
            access -> access.check(path, 0), view -> ExclusiveWriterService.isClosed(view, path)));
  }

  @Override
  public CompletableFuture<FileStatus> concat(
      RequestId id, FilePath target, List<FilePath> sources) {
    return EditService.retriedWhileBusy(
        mutateFile(
            id,
            (_, call) -> {
              Concatenation.checkSize(sources);
              return new Operation.Concat(call, target, sources, wallMillis.getAsLong());
            }));
  }

  @Override
  public CompletableFuture<FileStatus> move(
      RequestId id, FilePath from, FilePath to, RenameMode mode) {
    return mutateFile(
        id, (_, call) -> new Operation.Move(call, from, to, mode, wallMillis.getAsLong()));
  }

  @Override
  public CompletableFuture<FileStatus> close(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      Optional<Publication> publication,
      boolean endSession) {
    ownership.checkOpening(file, openNumber);
    return mutateFile(
        id,
        (leader, call) -> {
          DeleteService.checkNotDeleted(leader, file);
          return new CloseFile(
              call, file, openNumber, sealed, publication, endSession, wallMillis.getAsLong());
        });
  }

  // ------------------------------------------------------------------ chunks

  @Override
  public CompletableFuture<FileLayout> layout(FilePath path, int fromIndex, int limit) {
    return forReader(
        lookUp(
            checked(
                access -> access.check(path, FileMode.READ),
                view ->
                    layouts.file(view, view.lookUp(path), fromIndex, limit, loop.unreachable()))));
  }

  @Override
  public CompletableFuture<FileLayout> layout(FileId file, int fromIndex, int limit) {
    return forReader(
        lookUp(
            checked(
                access -> access.checkLocate(file),
                view -> layouts.file(view, file, fromIndex, limit, loop.unreachable()))));
  }

  /**
   * Reading an open chunk needs a primary; requests one if there is none, and the reader retries.
   */
  private CompletableFuture<FileLayout> forReader(CompletableFuture<FileLayout> answer) {
    return answer.thenApply(
        layout -> {
          if (!layout.chunks().isEmpty()) {
            ChunkLayout last = layout.chunks().getLast();
            if (last.seal().isEmpty() && last.primary().isEmpty()) {
              var _ =
                  loop.ask(
                      leader -> {
                        leader.changes().requests().needPrimary(last.handle());
                        return true;
                      });
            }
          }
          return layout;
        });
  }

  @Override
  public CompletableFuture<ChunkLayout> chunkLayout(
      ChunkHandle chunk, long knownVersion, long waitNanos) {
    Optional<Identity> caller = Caller.current();
    if (waitNanos <= 0) {
      return currentLayout(chunk, caller);
    }
    long wait = Math.min(waitNanos, MAX_WAIT_NANOS);
    return loop.later(
        (leader, answer) -> {
          long deadline = leader.context().clock.nanos() + wait;
          whenFresh(
              leader,
              answer,
              () -> {
                find(leader, chunk, caller);
                leader.changes().requests().needPrimary(chunk);
                leader
                    .changes()
                    .waiters()
                    .await(
                        chunk,
                        entry ->
                            entry.seal().isPresent()
                                || (entry.active().version() > knownVersion
                                    && entry.active().primary().isPresent()),
                        deadline,
                        usable -> forward(currentLayout(chunk, caller), answer));
              });
        });
  }

  @Override
  public CompletableFuture<ChunkTokens.Token> chunkToken(ChunkTokens.Request request) {
    Identity caller = Caller.current().orElse(null);
    if (caller == null || signer.isEmpty()) {
      return MasterApi.super.chunkToken(request);
    }
    return lookUp(view -> new TokenPolicy(view, caller).grant(request))
        .thenApply(chunks -> signer.get().sign(caller.name(), request, chunks));
  }

  private CompletableFuture<ChunkLayout> currentLayout(
      ChunkHandle chunk, Optional<Identity> caller) {
    return lookUp(view -> layouts.chunk(view, find(view, chunk, caller), loop.unreachable()));
  }

  private static ChunkEntry find(LeaderState leader, ChunkHandle chunk, Optional<Identity> caller) {
    return leader.context().read(view -> find(view, chunk, caller));
  }

  private static ChunkEntry find(StateView view, ChunkHandle chunk, Optional<Identity> caller) {
    ChunkEntry entry =
        view.chunk(chunk)
            .orElseThrow(
                () -> new LeaseFsException(ErrorCode.NOT_FOUND, chunk + ": no such chunk"));
    view.access(caller).checkLocate(entry.spec().file());
    return entry;
  }

  @Override
  public CompletableFuture<Void> reportSilent(
      ChunkHandle chunk, long version, boolean connectionReset) {
    Optional<Identity> caller = Caller.current();
    return loop.ask(
            leader -> {
              FileId file = find(leader, chunk, caller).spec().file();
              // A report can end the writers' lease, so a reader may not make one.
              if (!state.read(view -> view.access(caller).mayOpenForWrite(file))) {
                throw new LeaseFsException(
                    ErrorCode.PERMISSION, "only a writer may report the primary of chunk " + chunk);
              }
              leader.changes().failures().writerSilent(chunk, version, connectionReset);
              return true;
            })
        .thenAccept(done -> {});
  }

  @Override
  public CompletableFuture<Void> reportDamaged(ChunkHandle chunk, ServerId server, long block) {
    Optional<Identity> caller = Caller.current();
    return loop.ask(
            leader -> {
              find(leader, chunk, caller);
              LeaderContext context = leader.context();
              if (context.corruptionReports.isNew(
                  chunk, server, context.replicas.find(chunk, server), block)) {
                context.event(
                    EventKind.REPLICA_DAMAGED,
                    Optional.of(server),
                    Optional.of(chunk),
                    0,
                    Map.of("block", Long.toString(block), "by", "reader"));
              }
              return true;
            })
        .thenAccept(done -> {});
  }

  @Override
  public CompletableFuture<Long> renew(ClientId client, SessionId session) {
    ownership.checkSession(session);
    return loop.urgently(
        (leader, answer) -> {
          // Also without TLS: the lease table holds the chunkservers' sessions too.
          if (state
              .read(view -> view.session(session))
              .filter(entry -> !entry.client().equals(Optional.of(client)))
              .isPresent()) {
            throw new LeaseFsException(
                ErrorCode.UNKNOWN_SESSION, "client " + client + " has no session " + session);
          }
          boolean heard = leader.context().leases.heard(session, leader.context().clock.nanos());
          if (!heard && loop.alone()) {
            throw unknownSession(session);
          }
          leader
              .context()
              .afterBarrier(
                  (good, failure) -> {
                    if (failure != null) {
                      answer.completeExceptionally(failure);
                    } else if (!good) {
                      answer.completeExceptionally(notServing());
                    } else if (!leader.context().leases.knows(session)
                        || leader.context().leases.isEnding(session)) {
                      answer.completeExceptionally(unknownSession(session));
                    } else {
                      answer.complete(settings.clientTtlNanos());
                    }
                  });
        });
  }

  // ------------------------------------------------------------------ cache leases

  @Override
  public CompletableFuture<Caching.Session> openCacheSession(
      ClientId client, String name, int maxLeases) {
    ownership.checkClient(client);
    Optional<Identity> caller = Caller.current();
    return loop.later(
        (leader, reply) -> leader.caches().openSession(client, name, maxLeases, caller, reply));
  }

  @Override
  public CompletableFuture<Caching.Renewal> renewCacheSession(
      Caching.Session session, long acknowledged) {
    ownership.checkSession(session.id());
    return loop.urgently(
        (leader, reply) -> leader.caches().renewSession(session, acknowledged, reply));
  }

  @Override
  public CompletableFuture<Void> closeCacheSession(Caching.Session session) {
    ownership.checkSession(session.id());
    return loop.urgently(
        (leader, reply) -> {
          leader.caches().closeSession(session);
          reply.complete(null);
        });
  }

  @Override
  public CompletableFuture<Caching.Lookup> cacheLookup(
      Caching.Session session, FilePath path, int maxChunks) {
    ownership.checkSession(session.id());
    return cacheLookups.lookUp(session, path, maxChunks, Caller.current());
  }

  // ------------------------------------------------------------------ namespace

  @Override
  public CompletableFuture<FileStatus> stat(FilePath path) {
    return lookUpUnderLease(checked(access -> access.check(path, 0), view -> view.stat(path)));
  }

  @Override
  public CompletableFuture<List<FileStatus>> list(FilePath path, String after, int limit) {
    return lookUpUnderLease(
        checked(
            access -> access.checkList(path),
            view -> view.list(path, after, Math.max(1, Math.min(limit, 10_000)))));
  }

  @Override
  public CompletableFuture<FileStatus> mkdir(
      RequestId id, FilePath path, boolean parents, int mode) {
    return mutateFile(
        id,
        (leader, call) -> {
          leader.context().requireHeapRoom();
          return new Mkdir(call, path, parents, mode, wallMillis.getAsLong());
        });
  }

  @Override
  public CompletableFuture<FileStatus> rename(
      RequestId id, FilePath from, FilePath to, boolean replace) {
    return mutateFile(id, (_, call) -> new Rename(call, from, to, replace, wallMillis.getAsLong()));
  }

  @Override
  public CompletableFuture<Void> delete(
      RequestId id, FilePath path, boolean recursive, boolean skipTrash) {
    return deletes.delete(id, path, recursive, skipTrash);
  }

  @Override
  public CompletableFuture<FileStatus> restore(RequestId id, FilePath path) {
    return mutateFile(id, (_, call) -> new Restore(call, path, wallMillis.getAsLong()));
  }

  @Override
  public CompletableFuture<FileStatus> setAttributes(
      RequestId id, FilePath path, Attributes attributes) {
    if (!attributes.replication().map(ClientService::isGoal).orElse(true)) {
      return invalid(notAGoal(attributes.replication().orElseThrow()));
    }
    return mutateFile(
        id,
        (_, call) ->
            new SetAttributes(
                call,
                path,
                attributes.replication(),
                attributes.mode(),
                attributes.modifiedMillis(),
                wallMillis.getAsLong()));
  }

  @Override
  public CompletableFuture<List<Trashed>> trash() {
    Optional<Identity> caller = Caller.current();
    return lookUp(view -> view.trash(caller));
  }

  @Override
  public CompletableFuture<TrashPage> listTrash(long cursor) {
    Optional<Identity> caller = Caller.current();
    return lookUp(view -> view.trash(cursor, caller));
  }

  @Override
  public CompletableFuture<Integer> emptyTrash(RequestId id, long olderThanMillis) {
    return loop.mutate(
        id,
        (_, call) ->
            new EmptyTrash(
                Optional.of(call),
                // An earlier leader's clock may have been ahead of this one.
                olderThanMillis <= 0
                    ? Long.MAX_VALUE
                    : wallMillis.getAsLong() - olderThanMillis + 1),
        (_, value) -> (int) ((Counted) value).count());
  }

  @Override
  public CompletableFuture<Usage> usage(FilePath path) {
    return lookUp(
        checked(access -> access.checkUsage(path), view -> view.usageWithOpenChunks(path)));
  }

  @Override
  public CompletableFuture<FileStatus> setOwner(
      RequestId id, FilePath path, Optional<String> owner, Optional<String> group) {
    return mutateFile(
        id,
        (_, call) ->
            new Operation.SetOwner(
                call, path, owner.map(Identity::checkName), group.map(Identity::checkName)));
  }

  @Override
  public CompletableFuture<Void> checkAccess(FilePath path, int bits) {
    return (bits & ~FileMode.ALL) != 0
        ? invalid("access is 0 to 7, not " + bits)
        : lookUp(checked(access -> access.check(path, bits), view -> view.lookUp(path)))
            .thenAccept(_ -> {});
  }

  @Override
  public CompletableFuture<Void> setQuota(RequestId id, FilePath path, Quota quota) {
    return loop.mutate(
            id, (_, call) -> new Operation.SetQuota(call, path, quota), (_, value) -> value)
        .thenAccept(_ -> {});
  }

  @Override
  public CompletableFuture<QuotaUsage> quota(FilePath path) {
    return lookUp(checked(access -> access.checkQuotaUsage(path), view -> view.quota(path)));
  }

  /** Logs a change and replies with the file's new status. */
  private CompletableFuture<FileStatus> mutateFile(
      RequestId id, BiFunction<LeaderState, ClientCall, Operation> operation) {
    return loop.mutate(
        id, operation, (_, value) -> state.read(view -> Replies.status(view, (Touched) value)));
  }

  // ------------------------------------------------------------------ locks

  @Override
  public CompletableFuture<SessionId> openLockSession(
      String owner, long ttlNanos, boolean detached) {
    Optional<Identity> caller = Caller.current();
    return loop.later(
        (leader, reply) -> leader.locks().openSession(owner, ttlNanos, detached, caller, reply));
  }

  @Override
  public CompletableFuture<List<Long>> renewLockSession(SessionId session) {
    ownership.checkSession(session);
    return loop.urgently((leader, reply) -> leader.locks().renew(session, reply));
  }

  @Override
  public CompletableFuture<Void> closeLockSession(SessionId session) {
    ownership.checkSession(session);
    return loop.later((leader, reply) -> leader.locks().closeSession(session, reply));
  }

  @Override
  public CompletableFuture<Long> acquireLock(LockRequest request, long waitNanos) {
    ownership.checkSession(request.claim().session());
    return loop.later((leader, reply) -> leader.locks().acquire(request, waitNanos, reply));
  }

  @Override
  public CompletableFuture<Void> releaseLock(String name, ClaimId claim) {
    ownership.checkSession(claim.session());
    return loop.later((leader, reply) -> leader.locks().release(name, claim, reply));
  }

  @Override
  public CompletableFuture<Void> revokeLock(String name, long token) {
    ownership.checkLock(name, token);
    return loop.later((leader, reply) -> leader.locks().revoke(name, token, reply));
  }

  @Override
  public CompletableFuture<Optional<LockStatus>> getLock(
      String name, long knownToken, long waitNanos) {
    return loop.later((leader, reply) -> leader.locks().get(name, knownToken, waitNanos, reply));
  }

  @Override
  public CompletableFuture<List<LockStatus>> listLocks(String after, int limit) {
    return loop.later((leader, reply) -> leader.locks().list(after, limit, reply));
  }

  // ------------------------------------------------------------------ helpers

  /** Not for layouts: strict reads and writes must not depend on clocks. */
  private <T> CompletableFuture<T> lookUpUnderLease(Function<StateView, T> reads) {
    return lookUp(reads, loop.alone() || loop.useLeaderLease());
  }

  /** Checks the current caller's permissions and reads, both in the same state. */
  private static <T> Function<StateView, T> checked(
      Consumer<FileAccess> check, Function<StateView, T> reads) {
    Optional<Identity> caller = Caller.current();
    return view -> {
      check.accept(view.access(caller));
      return reads.apply(view);
    };
  }

  private <T> CompletableFuture<T> lookUp(Function<StateView, T> reads) {
    return lookUp(reads, loop.alone());
  }

  private <T> CompletableFuture<T> lookUp(Function<StateView, T> reads, boolean current) {
    if (!staleOk && !(loop.role().leading() && loop.role().ready())) {
      return CompletableFuture.failedFuture(notServing());
    }
    if (!staleOk && !current) {
      return loop.barrier().thenApply(_ -> state.read(reads));
    }
    try {
      return CompletableFuture.completedFuture(state.read(reads));
    } catch (LeaseFsException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Runs once the state is known to be current, which takes a barrier if there are other masters.
   */
  private void whenFresh(LeaderState leader, CompletableFuture<?> answer, Runnable then) {
    if (loop.alone()) {
      then.run();
      return;
    }
    leader
        .context()
        .afterBarrier(
            (good, failure) -> {
              if (!good) {
                answer.completeExceptionally(failure != null ? failure : notServing());
                return;
              }
              try {
                then.run();
              } catch (RuntimeException e) {
                answer.completeExceptionally(e);
              }
            });
  }

  private LeaseFsException notServing() {
    return loop.notServing();
  }

  private static LeaseFsException gone(FileId file) {
    return new LeaseFsException(ErrorCode.NOT_FOUND, "file " + file + ": no longer exists");
  }

  private static LeaseFsException unknownSession(SessionId session) {
    return new LeaseFsException(
        ErrorCode.UNKNOWN_SESSION, "session " + session + " has ended", null);
  }

  private static boolean isGoal(int replication) {
    return replication >= 1 && replication <= MAX_REPLICATION;
  }

  private static String notAGoal(int replication) {
    return "replication is 1 to " + MAX_REPLICATION + ", not " + replication;
  }

  private static <T> CompletableFuture<T> invalid(String message) {
    return CompletableFuture.failedFuture(
        new LeaseFsException(ErrorCode.INVALID_ARGUMENT, message));
  }
}
