package io.leasefs.master.service;

import io.leasefs.common.api.MasterApi.AddedChunk;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.heartbeat.HeartbeatService;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AddChunk;
import io.leasefs.master.log.Operation.CloseFile;
import io.leasefs.master.log.Operation.OpenForWrite;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult.Added;
import io.leasefs.master.log.OperationResult.Opened;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Creates, opens, extends and closes files for their writers. Thread-safe and non-blocking. */
final class OpenFileService {
  private final ControlLoop loop;
  private final ControlSettings settings;
  private final StateReads state;
  private final Layouts layouts;
  private final EditService edits;
  private final Ownership ownership;
  private final Requests requests;

  OpenFileService(
      ControlLoop loop,
      ControlSettings settings,
      StateReads state,
      Layouts layouts,
      EditService edits,
      Ownership ownership,
      Requests requests) {
    this.loop = loop;
    this.settings = settings;
    this.state = state;
    this.layouts = layouts;
    this.edits = edits;
    this.ownership = ownership;
    this.requests = requests;
  }

  CompletableFuture<OpenFile> create(RequestId id, CreateFile request, Locality writer) {
    int goal = request.replication() == 0 ? settings.replication() : request.replication();
    long capacity = request.chunkBytes() == 0 ? settings.chunkBytes() : request.chunkBytes();
    if (!Requests.isValidReplication(goal)) {
      return Requests.invalid(Requests.invalidReplication(goal));
    }
    if (capacity < ChunkSpec.MIN_CAPACITY || capacity > ChunkSpec.MAX_CAPACITY) {
      return Requests.invalid("the chunk size must be 1 MiB to 1 GiB: " + capacity);
    }
    return loop.mutate(
        id,
        (leader, call) -> {
          var files = new NewFiles(settings.replication(), settings.chunkBytes());
          SmallFiles.Create file = files.prepare(changeOf(request));
          SmallFiles.Create expected = leader.metadata.read(view -> view.withFileDefaults(file));
          // If the directory sets another replication, the first write asks for a chunk.
          List<Placement> places =
              request.firstChunk() && expected.replication() == goal
                  ? leader.placer.places(goal, expected.chunkBytes(), Set.of(), writer)
                  : List.of();
          return new Operation.CreateFile(
              call,
              request.path(),
              request.parents(),
              goal,
              capacity,
              request.durability(),
              request.mode(),
              file.choices(),
              places,
              leader.clock.wallMillis(),
              leader.term.number());
        },
        (leader, value) -> state.read(view -> created(leader, view, (Opened) value)));
  }

  private static SmallFiles.Create changeOf(CreateFile request) {
    return new SmallFiles.Create(
            request.path(),
            request.parents(),
            request.replication(),
            request.chunkBytes(),
            request.durability(),
            request.mode())
        .withChoices(request.choices());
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

  CompletableFuture<OpenFile> openForWrite(RequestId id, FilePath path, long token) {
    return open(id, path, token, Optional.empty());
  }

  CompletableFuture<OpenFile> reopenForWrite(RequestId id, FilePath path, long token, FileId file) {
    return open(id, path, token, Optional.of(file));
  }

  private CompletableFuture<OpenFile> open(
      RequestId id, FilePath path, long token, Optional<FileId> expected) {
    Optional<Identity> caller = Caller.current();
    return EditService.retriedWhileSealing(
            loop.mutate(
                id,
                (leader, call) ->
                    new OpenForWrite(call, path, token, leader.clock.wallMillis(), expected),
                (_, value) -> (Opened) value))
        .thenApply(opened -> state.read(view -> checkRepeat(view, opened, token, caller)))
        .thenCompose(opened ->
            loop.urgently(
                (leader, reply) -> Requests.forward(prepare(leader, opened, path, token), reply)));
  }

  /**
   * A repeated request id returns the first result without being logged, so the log has checked
   * neither this request's token nor the caller's present access.
   */
  private static Opened checkRepeat(
      StateView view, Opened opened, long token, Optional<Identity> caller) {
    FileEntry file = view.file(opened.file()).orElseThrow(() -> Requests.gone(opened.file()));
    view.access(caller).checkOpenForWrite(opened.file());
    if (token > file.fenceFloor()) {
      throw LeaseFsException.invalid(
          "file " + opened.file() + ": the request id was first used with a smaller token",
          "use a new request id");
    }
    return opened;
  }

  private CompletableFuture<OpenFile> prepare(
      LeaderState leader, Opened opened, FilePath path, long token) {
    CompletableFuture<Boolean> prepared = new CompletableFuture<>();
    leader.opener.prepareLast(opened.chunk(), opened.born(), token, prepared::complete);
    return prepared
        .thenCombine(leader.edits.fence(opened.file(), token), Boolean::logicalAnd)
        .thenApply(fenced -> {
          if (!leader.term.serving()) {
            throw loop.notServing();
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

  /**
   * The reply to an open. A late retry is refused if a larger token is in force by then, because a
   * chunk created under that token does not check tokens.
   */
  private OpenFile opened(LeaderState leader, StateView view, Opened opened, long token) {
    FileStatus status = view.stat(opened.file()).orElseThrow(() -> Requests.gone(opened.file()));
    long fence = view.file(opened.file()).map(FileEntry::fenceFloor).orElse(0L);
    if (token < fence) {
      throw LeaseFsException.at(
          status.path().text(), ErrorCode.FENCED, "token " + token + " is below " + fence);
    }
    Optional<ChunkEntry> last = lastChunk(view, opened.file());
    return new OpenFile(
        status,
        opened.session(),
        opened.openNumber(),
        last.map(chunk -> layouts.chunk(view, chunk)),
        opened.born()
            ? last.flatMap(chunk -> firstGrant(leader.metadata, leader.servers, chunk))
            : Optional.empty());
  }

  /** The file's last chunk, at that position. */
  static Optional<ChunkEntry> lastChunk(StateView view, FileId file) {
    List<ChunkHandle> chunks = view.file(file).map(FileEntry::chunks).orElse(List.of());
    return chunks.isEmpty()
        ? Optional.empty()
        : view.chunk(chunks.getLast())
            .map(last -> last.at(new ChunkReference(file, chunks.size() - 1)));
  }

  /** The grant that the client passes on with a new chunk's first write. */
  private static Optional<LeaseGrant> firstGrant(
      StateReads metadata, ServerView servers, ChunkEntry chunk) {
    return chunk.active().version() == 1 && chunk.lease().isPresent()
        ? Optional.of(HeartbeatService.grant(metadata, servers, chunk))
        : Optional.empty();
  }

  CompletableFuture<AddedChunk> addChunk(
      RequestId id,
      FileId file,
      int afterIndex,
      Optional<ChunkSeal> reported,
      int neededBytes,
      Locality writer) {
    Optional<Identity> caller = Caller.current();
    Optional<ChunkSeal> seal = reported.filter(it -> trusts(file, it));
    // Stale attributes are harmless, but "not found" must come from current state.
    Optional<FileEntry> known = state.read(view -> view.file(file));
    CompletableFuture<FileEntry> entry =
        known.isPresent()
            ? CompletableFuture.completedFuture(known.get())
            : requests.lookUp(view -> view.file(file).orElseThrow(() -> Requests.gone(file)));
    if (reported.isPresent() && (seal.isEmpty() || state.read(view -> view.wasTruncated(file)))) {
      entry = entry.thenCombine(edits.awaitLastSeal(file), (found, _) -> found);
    }
    return entry.thenCompose(found ->
        loop.mutate(
            id,
            caller,
            (leader, call) -> {
              if (leader.edits.isTruncating(file)) {
                throw new LeaseFsException(ErrorCode.BUSY, "the file is being truncated");
              }
              return new AddChunk(
                  call,
                  file,
                  afterIndex,
                  seal,
                  leader.placer.places(found.replication(), found.chunkBytes(), Set.of(), writer),
                  leader.clock.wallMillis(),
                  neededBytes);
            },
            (leader, value) -> state.read(view -> added(leader, view, file, (Added) value))));
  }

  /** Call it on the request's thread. */
  private boolean trusts(FileId file, ChunkSeal reported) {
    Optional<Identity> caller = Caller.current();
    return caller.isEmpty()
        || !state.read(
            view -> new ChecksumFilter(view, view.access(caller)).distrusts(file, reported));
  }

  private AddedChunk added(LeaderState leader, StateView view, FileId file, Added added) {
    ChunkEntry chunk =
        view.chunk(added.chunk())
            .orElseThrow(() ->
                view.wasTruncated(file)
                    ? new LeaseFsException(ErrorCode.STALE_VERSION, "the file has been truncated")
                    : Requests.gone(file));
    return new AddedChunk(
        layouts.at(view, chunk, new ChunkReference(file, added.index())),
        added.born() ? firstGrant(leader.metadata, leader.servers, chunk) : Optional.empty());
  }

  CompletableFuture<FileStatus> close(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> reported,
      Optional<Publication> publication,
      Optional<Long> writtenMillis,
      boolean endSession) {
    ownership.checkOpening(file, openNumber);
    Optional<SealedChunk> sealed = reported.filter(it -> trusts(file, it.seal()));
    return requests.mutateFile(
        id,
        (leader, call) -> {
          ChangeService.checkNotDeleted(leader, file);
          return new CloseFile(
              call,
              file,
              openNumber,
              sealed,
              publication,
              endSession,
              leader.clock.wallMillis(),
              writtenMillis);
        });
  }
}
