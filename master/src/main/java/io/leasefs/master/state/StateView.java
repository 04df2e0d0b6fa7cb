package io.leasefs.master.state;

import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.RestoreTable;
import io.leasefs.master.state.namespace.ChunkReferences;
import io.leasefs.master.state.namespace.Evictions;
import io.leasefs.master.state.namespace.FileAccess;
import io.leasefs.master.state.namespace.FileEntry;
import io.leasefs.master.state.namespace.SnapshotReads;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.master.state.session.Reservations;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * A read-only view of the replicated state. It is valid only inside {@code ReplicatedState.read},
 * but the values that it returns may be kept. Lookups by path throw NOT_FOUND or NOT_A_DIRECTORY.
 * Lists are in ascending order unless stated otherwise.
 */
public interface StateView {
  /** Ordinal of the last applied entry; 0 = none. */
  long lastApplied();

  /** Empty before FoundCluster. */
  Optional<String> clusterId();

  /** The cluster generation, which prefixes the ordinals of new entries. */
  int generation();

  /** The state of the latest restore from a backup. */
  RestoreTable restores();

  /** Clients whose session ended at or before this ordinal may have been forgotten. */
  long newestForgetting();

  // ---------------------------------------------------------------- servers, sessions, clients

  Optional<ServerEntry> server(ServerId server);

  List<ServerEntry> servers();

  /** A live session. */
  Optional<SessionEntry> session(SessionId session);

  /** All live sessions. */
  List<SessionEntry> sessions();

  /** The locks. The table itself must not be kept beyond the read. */
  LockTable locks();

  /** Owners of sessions, and revoked names. */
  IdentityTable identities();

  /** The clients that may hold cache leases. */
  List<CacheSessionEntry> cacheSessions();

  Optional<ClientEntry> client(ClientId client);

  /** Clients whose session has ended and that are not forgotten. */
  List<ClientEntry> endedClients();

  /** The number of client ids, with or without a session. */
  int clientCount();

  /** The result of a request that was applied before, while it is kept. */
  Optional<OperationResult> result(RequestId id);

  // ---------------------------------------------------------------- chunks

  Optional<ChunkEntry> chunk(ChunkHandle chunk);

  /** Whether a replica of an unknown chunk at this server may still be committed. */
  Reservations.Status reservation(ChunkHandle chunk, ServerId server);

  Optional<OperationResult.Reserved> activeReservation(ChunkHandle chunk);

  /** The handles that are reserved for copies on write. */
  List<ChunkHandle> reservedCopies();

  /**
   * Chunks with a member or learner on the server. Scans all chunks: not for a request or a tick.
   */
  List<ChunkHandle> chunksAt(ServerId server);

  /** The size of {@link #chunksAt}, without a scan. */
  int chunkCountAt(ServerId server);

  /** The total length of the sealed chunks in {@link #chunksAt}. */
  long bytesAt(ServerId server);

  /** Chunks whose lease, revoked or not, is this session's. */
  List<ChunkHandle> leasesOf(SessionId session);

  /** All chunks with a lease. */
  List<ChunkHandle> leases();

  /** All chunks without a logged seal. */
  List<ChunkHandle> unsealedChunks();

  /** Chunks with a {@link ChunkEntry#fixedLength}. */
  List<ChunkHandle> fixedChunks();

  /**
   * The chunk that holds the byte at this offset, or else the last one, as it appears in the file.
   */
  Optional<ChunkEntry> chunkAt(FileId file, long offset);

  /** Whether a truncation has ever removed a chunk of the file. */
  boolean wasTruncated(FileId file);

  /** All chunks with a pending change. */
  List<ChunkHandle> pendingChanges();

  /** All chunks with learners. */
  List<ChunkHandle> chunksWithLearners();

  /** The unsealed last chunks of files that have no writer; the leader must seal them. */
  List<ChunkHandle> chunksToClose();

  /** At most {@code limit} chunks above {@code after}, for scans. */
  List<ChunkEntry> chunksAfter(ChunkHandle after, int limit);

  long chunkCount();

  /** The total number of members of all chunks, excluding learners. */
  long memberCount();

  // ---------------------------------------------------------------- files

  /** The id of the file or directory at this path. */
  FileId lookUp(FilePath path);

  /** Whether a file or directory has this path. Never throws. */
  boolean exists(FilePath path);

  /** False while a write in progress can change the path's status without naming the path. */
  boolean isCacheable(FilePath path);

  FileStatus stat(FilePath path);

  /** The status by id. A deleted file has the path that it had before deletion. */
  Optional<FileStatus> stat(FileId file);

  /** A file, but not a directory, by id, even if it has been deleted. */
  Optional<FileEntry> file(FileId file);

  /** The path of a file or directory; empty unless it is visible. */
  Optional<FilePath> path(FileId file);

  /** The offset of a chunk in its file: the sum of the logged lengths before it. */
  long fileOffset(FileId file, int index);

  /** The children whose names sort after {@code after} as unsigned UTF-8; for a file, the file. */
  List<FileStatus> list(FilePath path, String after, int limit);

  Usage usage(FilePath path);

  /** Like {@link #usage}, and lists the open chunks, whose appended bytes the totals leave out. */
  Usage usageWithOpenChunks(FilePath path);

  QuotaUsage quota(FilePath directory);

  /** Present if a quota keeps writers from reopening this chunk in order to extend it. */
  Optional<LeaseFsException> quotaErrorOnReopen(ChunkEntry chunk);

  /** The result must not be kept beyond the read. */
  Evictions evictions();

  /** Whether a logged call has upgraded the rules; see {@code ClientCall.upgradesRules}. */
  boolean hasCurrentRules();

  /** What a caller may do. The result must not be kept beyond the read. */
  FileAccess access(Optional<Identity> caller);

  /** Files that this session has open for writing. */
  List<FileId> openFiles(SessionId session);

  /** The number of visible files, which excludes the trash and permanently deleted files. */
  long fileCount();

  long directoryCount();

  /** All files and directories in memory, including the trash and those not yet purged. */
  long inodeCount();

  /** The caller's whole trash, newest first. Throws if it cannot fit in one message. */
  List<Trashed> trash(Optional<Identity> caller);

  /** One page of the trash, newest first; cursor 0 is the first page. */
  TrashPage trash(long cursor, Optional<Identity> caller);

  /** The earliest deletion time in the trash; empty if the trash is empty. */
  OptionalLong oldestTrashMillis();

  int trashCount();

  /** Permanently deleted files and directories that are ready to purge, children before parents. */
  default List<FileId> purgeable(int limit) {
    return purgeable(limit, _ -> false);
  }

  /** As above, without the files that the leader still needs. */
  List<FileId> purgeable(int limit, Predicate<FileId> kept);

  /** Snapshots and copies. The result must not be kept beyond the read. */
  SnapshotReads snapshots();

  /** The files that contain each chunk. The result must not be kept beyond the read. */
  ChunkReferences references();

  /** The chunks that keep deleted files from being purged: unsealed, leased or changing ones. */
  List<ChunkHandle> deletedChunksInUse(int limit);

  /** Replaces the id at the start of a path by the current path of that inode, if it has one. */
  FilePath canonical(FilePath path);
}
