package io.leasefs.master.state;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Checksums;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.bucket.ObjectLocks;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.chunk.RestoreTable;
import io.leasefs.master.state.clock.LockClock;
import io.leasefs.master.state.content.ChunkReferences;
import io.leasefs.master.state.content.ErasurePolicies;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.mirror.MirrorGuard;
import io.leasefs.master.state.mirror.MirrorTable;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.namespace.Recoveries;
import io.leasefs.master.state.reads.ChangeReads;
import io.leasefs.master.state.reads.ChecksumReads;
import io.leasefs.master.state.reads.FeedKeys;
import io.leasefs.master.state.reads.FeedReads;
import io.leasefs.master.state.reads.FileReads;
import io.leasefs.master.state.reads.KeyVersionReads;
import io.leasefs.master.state.reads.VersionReads;
import io.leasefs.master.state.removal.Evictions;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.master.state.session.HostIndex;
import io.leasefs.master.state.session.MaintenanceTable;
import io.leasefs.master.state.session.RequestHistory;
import io.leasefs.master.state.session.Reservations;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.state.session.SessionTable;
import io.leasefs.master.state.session.Spare;
import io.leasefs.master.state.snapshot.SnapshotReads;
import io.leasefs.master.state.trash.Trash;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * A read-only view of the replicated state. It is valid only inside {@code ReplicatedState.read},
 * but the values that it returns may be kept. Lookups by path throw NOT_FOUND or NOT_A_DIRECTORY.
 * Lists are in ascending order unless stated otherwise.
 */
public abstract sealed class StateView permits MetadataState {
  // Only MetadataState changes these.
  final Namespace namespace;
  final ChunkTable chunks;
  final SessionTable sessions;
  final RequestHistory history;
  private final FileReads files;
  final ChunkApplier chunkApplier;
  private final MirrorTable mirrors;
  final MirrorGuard mirrorGuard;
  final IdentityTable identities = new IdentityTable();
  final LockTable locks = new LockTable(identities);
  final CacheSessionTable cacheSessions = new CacheSessionTable();
  final EvictedClients evicted;
  String clusterId = "";
  int generation;
  long forgotten;
  long lastApplied;
  Optional<Rebalance.Settings> rebalance = Optional.empty();

  StateView(Namespace namespace, SessionTable sessions, RequestHistory history) {
    this.namespace = namespace;
    this.chunks = namespace.chunks;
    this.sessions = sessions;
    this.history = history;
    namespace.writers.setFirstLockToken(locks::firstToken);
    evicted = new EvictedClients(history, cacheSessions, locks, namespace);
    files = new FileReads(namespace);
    chunkApplier = new ChunkApplier(namespace, sessions);
    mirrors = new MirrorTable(namespace);
    mirrorGuard = new MirrorGuard(namespace, mirrors);
  }

  /** Ordinal of the last applied entry; 0 = none. */
  public long lastApplied() {
    return lastApplied;
  }

  /** Empty before FoundCluster. */
  public Optional<String> clusterId() {
    return clusterId.isEmpty() ? Optional.empty() : Optional.of(clusterId);
  }

  /** The cluster generation, which prefixes the ordinals of new entries. */
  public int generation() {
    return generation;
  }

  /** The state of the latest restore from a backup. */
  public RestoreTable restores() {
    return namespace.restores;
  }

  /** Clients whose session ended at or before this ordinal may have been forgotten. */
  public long newestForgetting() {
    return forgotten;
  }

  // ---------------------------------------------------------------- servers, sessions, clients

  public Optional<ServerEntry> server(ServerId server) {
    return Optional.ofNullable(sessions.server(server));
  }

  public List<ServerEntry> servers() {
    return List.copyOf(sessions.servers().values());
  }

  public HostIndex hosts() {
    return sessions.hosts();
  }

  /** The wall-clock time at which the server's latest incarnation stopped cleanly, if it did. */
  public Optional<Long> stoppedMillis(ServerId server) {
    return sessions.stoppedMillis(server);
  }

  public Map<ServerId, MaintenanceTable.Window> maintenance() {
    return sessions.maintenance().all();
  }

  /** The rebalance that a new leader continues, if any. */
  public Optional<Rebalance.Settings> rebalance() {
    return rebalance;
  }

  /** A live session. */
  public Optional<SessionEntry> session(SessionId session) {
    return Optional.ofNullable(sessions.session(session));
  }

  /** All live sessions. */
  public List<SessionEntry> sessions() {
    return List.copyOf(sessions.sessions().values());
  }

  /** The locks. The table itself must not be kept beyond the read. */
  public LockTable locks() {
    return locks;
  }

  /** The table itself must not be kept beyond the read. */
  public EvictedClients evicted() {
    return evicted;
  }

  /** Owners of sessions, and revoked names. */
  public IdentityTable identities() {
    return identities;
  }

  /** The clients that may hold cache leases. */
  public List<CacheSessionEntry> cacheSessions() {
    return cacheSessions.all();
  }

  public Optional<CacheSessionEntry> cacheSession(SessionId session) {
    return cacheSessions.find(session);
  }

  /** Whether the file's exclusive opening is to end as soon as another writer wants the file. */
  public boolean hasExpiredOpening(FileId file) {
    return namespace.writers.isExpired(file);
  }

  public Optional<ClientEntry> client(ClientId client) {
    return Optional.ofNullable(history.client(client));
  }

  /** Clients whose session has ended and that are not forgotten. */
  public List<ClientEntry> endedClients() {
    return history.ended();
  }

  /** The number of client ids, with or without a session. */
  public int clientCount() {
    return history.size();
  }

  /** The result of a request that was applied before, while it is kept. */
  public Optional<OperationResult> result(RequestId id) {
    return Optional.ofNullable(history.find(id));
  }

  // ---------------------------------------------------------------- chunks

  public Optional<ChunkEntry> chunk(ChunkHandle chunk) {
    return Optional.ofNullable(chunks.find(chunk));
  }

  /** Whether a replica of an unknown chunk at this server may still be committed. */
  public Reservations.Status reservation(ChunkHandle chunk, ServerId server) {
    return spare(chunk).flatMap(one -> one.chunk().active().memberAt(server)).isPresent()
        ? Reservations.Status.ACTIVE
        : sessions.reservations().status(chunk, server);
  }

  public Optional<Spare> spare(ChunkHandle chunk) {
    return sessions.spares().find(chunk);
  }

  public List<ChunkHandle> spares() {
    return sessions.spares().handles();
  }

  /** The record that holds the lease on this handle, if there is one. */
  public Optional<ChunkEntry> chunkOrSpare(ChunkHandle chunk) {
    return Optional.ofNullable(chunkApplier.findChunkOrSpare(chunk));
  }

  /** Whether the spare's file still ends with its predecessor, and its writer may add to it. */
  public boolean isAwaited(Spare spare) {
    return SpareApplier.isAwaited(namespace, spare);
  }

  public Optional<OperationResult.Reserved> activeReservation(ChunkHandle chunk) {
    return sessions.reservations().findActive(chunk);
  }

  /** The handles that are reserved for copies on write. */
  public List<ChunkHandle> reservedCopies() {
    return sessions.reservations().copies();
  }

  /** The number of chunks with a member or learner on the server. */
  public int chunkCountAt(ServerId server) {
    return chunks.countAt(server);
  }

  /** The total length of the sealed chunks that {@link #chunkCountAt} counts. */
  public long bytesAt(ServerId server) {
    return chunks.bytesAt(server);
  }

  /** Chunks whose lease, revoked or not, is this session's. */
  public List<ChunkHandle> leasesOf(SessionId session) {
    return List.copyOf(chunks.leasesOf(session));
  }

  /** Whether the chunk exists and has no logged seal. */
  public boolean isUnsealed(ChunkHandle chunk) {
    return chunks.unsealed().contains(chunk);
  }

  /** Up to {@code limit} open chunks above {@code after}, ascending. */
  public List<ChunkHandle> unsealedChunks(ChunkHandle after, int limit) {
    // A stream would first count the whole tail.
    return ImmutableList.copyOf(Iterables.limit(chunks.unsealed().tailSet(after, false), limit));
  }

  /** All chunks with a lease. */
  public List<ChunkHandle> leases() {
    return List.copyOf(chunks.leased());
  }

  /** Chunks with a {@link ChunkEntry#fixedLength}. */
  public List<ChunkHandle> fixedChunks() {
    return List.copyOf(chunks.fixed());
  }

  /** Those of them that belong to one file. */
  public List<ChunkHandle> fixedChunks(FileId file) {
    return chunks.inUse(file).stream().filter(chunks.fixed()::contains).toList();
  }

  /** The servers that hold leases on the file's chunks. */
  public List<ServerId> primariesOf(FileId file) {
    return chunks.inUse(file).stream()
        .flatMap(chunk -> chunks.get(chunk).lease().stream())
        .map(ChunkEntry.Lease::server)
        .distinct()
        .toList();
  }

  /** The chunks of an open file that accept writes, or are about to. Empty for other paths. */
  public List<ChunkEntry> writableChunks(FilePath path) {
    Inode inode = namespace.lookup.tryFind(path);
    if (inode == null) {
      return List.of();
    }
    FileId file = new FileId(inode.named().id);
    return namespace.writers.openings(file).isEmpty()
        ? List.of()
        : chunks.inUse(file).stream()
            .map(chunks::get)
            .filter(
                chunk -> !chunk.isSealed() || chunk.pending().isPresent() || chunk.hasFixedLength())
            .toList();
  }

  /** The chunks that a truncation to this length could shorten or remove. */
  public List<ChunkHandle> chunksFrom(FileId id, long lengthBytes) {
    return namespace.lookup.find(id) instanceof Inode.File file
        ? file.chunks.subList(
            Truncation.firstAffected(namespace.tree.index(file), lengthBytes), file.chunks.size())
        : List.of();
  }

  /** Those of the chunks that are not {@link Truncation#isQuiescent quiescent}. */
  public List<ChunkEntry> busyAmong(List<ChunkHandle> handles) {
    return handles.stream()
        .map(chunks::findActive)
        .filter(Objects::nonNull)
        .filter(chunk -> !Truncation.isQuiescent(chunk))
        .toList();
  }

  /**
   * The chunk that holds the byte at this offset, or else the last one, as it appears in the file.
   */
  public Optional<ChunkEntry> chunkAt(FileId file, long offset) {
    return files.chunkAt(file, offset);
  }

  /** Whether a truncation has ever removed a chunk of the file, or a hole may have replaced one. */
  public boolean wasTruncated(FileId file) {
    return namespace.references.reusesIndexes(file);
  }

  /** The chunks that must be sealed before the change can be applied. */
  public List<ChunkEntry> chunksInTheWay(FileId id, HoleChange change) {
    return namespace.lookup.find(id) instanceof Inode.File file
        ? new Holes(namespace, file).inTheWay(change)
        : List.of();
  }

  /** All chunks with a pending reconfiguration. */
  public List<ChunkHandle> pendingReconfigurations() {
    return List.copyOf(chunks.changing());
  }

  /** At most {@code limit} chunks above {@code after}, for scans. */
  public List<ChunkEntry> chunksAfter(ChunkHandle after, int limit) {
    return chunks.after(after, limit);
  }

  /** The handles of {@link #chunksAfter}, which cost much less. */
  public List<ChunkHandle> handlesAfter(ChunkHandle after, int limit) {
    return chunks.handlesAfter(after, limit);
  }

  public long chunkCount() {
    return chunks.size();
  }

  /** The total number of members of all chunks, excluding learners. */
  public long memberCount() {
    return chunks.memberCount();
  }

  // ---------------------------------------------------------------- files

  /** The id of the file or directory at this path. */
  public FileId lookUp(FilePath path) {
    return new FileId(namespace.lookup.require(path).id);
  }

  /** Whether a file or directory has this path. Never throws. */
  public boolean exists(FilePath path) {
    return namespace.lookup.tryFind(path) != null;
  }

  /** False while a write in progress can change the path's status without naming the path. */
  public boolean isCacheable(FilePath path) {
    return files.isCacheable(path);
  }

  /** Whether a delegation's holder can predict the outcome of a change at this path. */
  public boolean isPlain(FilePath path, FilePath delegation) {
    return files.isPlain(path, delegation);
  }

  /** What a holder must know of a directory. Empty for any other path. */
  public List<Delegating.Condition> conditions(FilePath path) {
    return files.conditions(path);
  }

  /** The directories for which a session has allowances. */
  public List<FilePath> allowances(SessionId session) {
    return namespace.quotas.allowances().directories(session);
  }

  /** What a directory's quotas leave beside the allowances of other delegations. */
  public Delegating.Allowance roomFor(SessionId session, FilePath directory) {
    return namespace.quotas.roomFor(session, directory);
  }

  /** What a holder can add to a directory from now on without being refused. */
  public Delegating.Allowance spendable(SessionId session, FilePath directory) {
    return namespace.quotas.spendable(session, directory);
  }

  /** Whether the state allows this caller a delegation of the directory at a canonical path. */
  public boolean mayDelegate(FilePath path, Optional<Identity> caller) {
    return files.mayDelegate(path, access(caller));
  }

  public FileStatus stat(FilePath path) {
    return files.status(namespace.lookup.canonical(path), namespace.lookup.require(path));
  }

  /** The request with the settings that the file would get now. */
  public SmallFiles.Create withFileDefaults(SmallFiles.Create create) {
    return namespace.withFileDefaults(create);
  }

  /** The status by id. A deleted file has the path that it had before deletion. */
  public Optional<FileStatus> stat(FileId file) {
    return Optional.ofNullable(namespace.lookup.find(file))
        .map(inode -> files.status(namespace.lookup.pathOf(inode), inode));
  }

  /** A file, but not a directory, by id, even if it has been deleted. */
  public Optional<FileEntry> file(FileId id) {
    return files.file(id);
  }

  /** The path of a file or directory; empty unless it is visible. */
  public Optional<FilePath> path(FileId file) {
    Inode inode = namespace.lookup.find(file);
    return inode == null || !namespace.lookup.isVisible(inode)
        ? Optional.empty()
        : Optional.of(namespace.lookup.pathOf(inode));
  }

  /** All visible names of a file or directory. */
  public List<FilePath> paths(FileId file) {
    Inode inode = namespace.lookup.find(file);
    return inode == null
        ? List.of()
        : namespace.lookup.visibleEntries(inode).stream().map(namespace.lookup::pathOf).toList();
  }

  /** Whether a mount may have this deleted file open, and be about to hold it. */
  public boolean mayBeOpen(FileId file) {
    return !cacheSessions.isEmpty() && namespace.deleted.recent.contains(file);
  }

  /** The offset of a chunk in its file: the sum of the logged lengths before it. */
  public long fileOffset(FileId file, int index) {
    return namespace.tree.offset(namespace.lookup.requireFile(file), index);
  }

  /** The index after the adjacent holes that begin here, as far as one handle can describe them. */
  public int endOfHoles(FileId file, int index) {
    return namespace.tree.index(namespace.lookup.requireFile(file)).endOfHoles(index);
  }

  /** The children whose names sort after {@code after} as unsigned UTF-8; for a file, the file. */
  public List<FileStatus> list(FilePath path, String after, int limit) {
    return files.list(path, after, limit);
  }

  public Usage usage(FilePath path) {
    return namespace.usage(namespace.lookup.requireEntry(path));
  }

  /** Like {@link #usage}, and lists the open chunks, whose appended bytes the totals leave out. */
  public Usage usageWithOpenChunks(FilePath path) {
    return files.usageWithOpenChunks(path);
  }

  public long quotaRefusals() {
    return namespace.quotas.refusals();
  }

  public QuotaUsage quota(FilePath directory) {
    return namespace.quotas.usage(namespace.lookup.requireDirectory(directory));
  }

  /** Present if a quota keeps writers from reopening this chunk in order to extend it. */
  public Optional<LeaseFsException> quotaErrorOnReopen(ChunkEntry chunk) {
    return chunkApplier.quotaErrorOnReopen(chunk);
  }

  /** The result must not be kept beyond the read. */
  public Evictions evictions() {
    return namespace.evictions();
  }

  public FeatureLevel featureLevel() {
    return namespace.featureLevel();
  }

  /** What a caller may do. The result must not be kept beyond the read. */
  public FileAccess access(Optional<Identity> caller) {
    return namespace.access(caller, identities()::owner);
  }

  /** Files that this session has open for writing. */
  public List<FileId> openFiles(SessionId session) {
    return List.copyOf(namespace.writers.openFiles(session));
  }

  /** The number of visible files, which excludes the trash and permanently deleted files. */
  public long fileCount() {
    return usage(FilePath.ROOT).files();
  }

  public long directoryCount() {
    return usage(FilePath.ROOT).folders() - 1;
  }

  /** All files and directories in memory, including the trash and those not yet purged. */
  public long inodeCount() {
    return namespace.inodeCount();
  }

  /** The caller's whole trash, newest first. Throws if it cannot fit in one message. */
  public List<Trashed> trash(Optional<Identity> caller) {
    return files.trash(FileAccess.trashOwner(caller));
  }

  /** One page of the trash, newest first; cursor 0 is the first page. */
  public TrashPage trash(long cursor, Optional<Identity> caller) {
    return files.trash(cursor, FileAccess.trashOwner(caller));
  }

  public Versions.Page versions(Versions.Query query, Optional<Identity> caller) {
    return new VersionReads(namespace, files, namespace.accessByName(caller)).page(query);
  }

  public Changes.Page changes(Changes.Query query, Optional<Identity> caller) {
    return new ChangeReads(namespace, namespace.accessByName(caller), query).page();
  }

  public Following.Page follow(Following.Query query, Optional<Identity> caller) {
    return new FeedReads(namespace, namespace.accessByName(caller), clusterId, query).page();
  }

  /** Whether a program has the file open for writing, although its client may have no opening. */
  public boolean hasWriterMark(FileId file) {
    return namespace.changes.unfinished.hasMark(file);
  }

  public FeedKeys feeds() {
    return new FeedKeys(namespace);
  }

  public ChangeLog.Size changeLogSize() {
    return namespace.changes.size();
  }

  public KeyVersions.Page keyVersions(KeyVersions.Query query, Optional<Identity> caller) {
    return new KeyVersionReads(namespace, files, namespace.accessByName(caller)).page(query);
  }

  /** Whether a removal at this path keeps versions. */
  public boolean keepsVersions(FilePath path) {
    return namespace.buckets.bucketOf(path) != null;
  }

  public LockClock lockClock() {
    return namespace.lockClock;
  }

  public ObjectLocks objectLocks() {
    return namespace.objectLocks;
  }

  /** The file whose present content the operation would keep as an old version, if any. */
  public Optional<FilePath> versionedBy(Operation operation) {
    return operation instanceof Operation.FileOperation change && !namespace.buckets.isEmpty()
        ? change
            .writtenFile()
            .filter(path ->
                namespace.lookup.tryFind(path) instanceof Inode.File file
                    && namespace.formerContents.makesVersion(file))
        : Optional.empty();
  }

  /** The chunks that keep a file without writers from being locked or shared. */
  public List<ChunkEntry> chunksOfFormerWriters(FilePath path) {
    return namespace.lookup.tryFind(path) instanceof Inode.File file
            && namespace.writers.openings(new FileId(file.id)).isEmpty()
        ? objectLocks().unsettledChunks(file)
        : List.of();
  }

  /** The number of old versions and delete markers in all buckets. */
  public int oldVersionCount() {
    return namespace.trash.keptCount();
  }

  public Checksums.Page checksums(Checksums.Request request, Optional<Identity> caller) {
    return new ChecksumReads(namespace, files, access(caller)).page(request);
  }

  /** The number of chunks that the caller's copy would share. */
  public int chunksToCopy(PathChange.CopyVersion copy, Optional<Identity> caller) {
    return new Recoveries(namespace, access(caller)).chunkCount(copy);
  }

  /** The chunks that must be sealed before a copy can share them. */
  public List<ChunkEntry> unsettledChunks(PathChange.CopyVersion copy) {
    return new Recoveries(namespace, access(Optional.empty())).unsettledChunks(copy);
  }

  /** The earliest deletion time in the trash; empty if the trash is empty. */
  public OptionalLong oldestTrashMillis() {
    return namespace.trash.oldestMillis();
  }

  /** Among the caller's oldest {@code limit} trash entries, those from before this wall time. */
  public List<Trash.Entry> oldestTrash(long beforeMillis, Optional<Identity> caller, int limit) {
    return namespace.trash.oldest(beforeMillis, FileAccess.trashOwner(caller), limit);
  }

  public int trashCount() {
    return namespace.trash.size();
  }

  /** Permanently deleted files and directories that are ready to purge, children before parents. */
  public List<FileId> purgeable(int limit) {
    return purgeable(limit, _ -> false);
  }

  /** As above, without the files that the leader still needs. */
  public List<FileId> purgeable(int limit, Predicate<FileId> kept) {
    return namespace.purges.purgeable(
        limit,
        file -> !kept.test(new FileId(file.id)) && FileApplier.mayPurge(namespace, chunks, file));
  }

  /** The chunks and holes that the next purge of an inode takes from it. */
  public List<ChunkHandle> nextToPurge(FileId id) {
    return namespace.lookup.find(id) instanceof Inode.File file
        ? namespace.purges.nextToPurge(file)
        : List.of();
  }

  /** Whether a deleted file has lost some of its chunks, so that it must not be read any more. */
  public boolean isPartlyPurged(FileId file) {
    return namespace.purges.isPartlyPurged(file);
  }

  /** Whether a large truncation or hole has left chunks for later purges to free. */
  public boolean hasDetachedChunks() {
    return chunks.hasDetached();
  }

  /** Whether a purge has work besides its files: detached chunks, or deleted snapshots. */
  public boolean hasLeftovers() {
    return hasDetachedChunks() || namespace.histories.hasUnusedVersions();
  }

  /** Snapshots and copies. The result must not be kept beyond the read. */
  public SnapshotReads snapshots() {
    return new SnapshotReads(namespace, mirrors);
  }

  /** The mirrored directories. The table itself must not be kept beyond the read. */
  public MirrorTable mirrors() {
    return mirrors;
  }

  /** Present if a mirror keeps the file's writers from using their openings. */
  public Optional<LeaseFsException> mirrorErrorOnWrite(FileId file) {
    return mirrorGuard.refusalOfWriters(file);
  }

  /** Throws if a mirror has made this file or directory read-only. */
  public void checkMirrorAllowsWrite(FilePath path) {
    mirrorGuard.checkWriteAccess(path);
  }

  /** Stripes and their members. The result must not be kept beyond the read. */
  public StripeReads stripes() {
    return new StripeReads(this);
  }

  /** The result must not be kept beyond the read. */
  public ErasurePolicies erasurePolicies() {
    return namespace.erasurePolicies;
  }

  /** The files that contain each chunk. The result must not be kept beyond the read. */
  public ChunkReferences references() {
    return namespace.references;
  }

  /** The chunks that keep deleted files from being purged: unsealed, leased or changing ones. */
  public List<ChunkHandle> deletedChunksInUse(int limit) {
    return namespace.purges.deletedAmong(chunks.filesInUse()).stream()
        .flatMap(file -> chunks.inUse(file).stream())
        .filter(chunk -> !Truncation.isQuiescent(chunks.get(chunk)))
        .sorted()
        .limit(limit)
        .toList();
  }

  /** Replaces the id at the start of a path by the current path of that inode, if it has one. */
  public FilePath canonical(FilePath path) {
    return namespace.lookup.canonical(path);
  }
}
