package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.AnnounceResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The master's interface for clients. A request with a {@link RequestId} takes effect once, however
 * often it is retried. The listener that receives a request determines which of a server's two
 * addresses is returned.
 */
public interface MasterApi extends LockApi, MirrorApi, SnapshotApi {

  /**
   * Identifies the cluster, its leader and the client's rack, and describes the client to the
   * leader. Called once per connection.
   */
  CompletableFuture<Greeting> greet(
      ClientId client, Locality locality, ClientDescription description);

  /** Keeps a client in the leader's list. */
  CompletableFuture<AnnounceResponse> announce(AnnounceRequest announcement);

  /**
   * The identity and settings of the cluster.
   *
   * @param newestForgetting the log index at which the master last discarded a client's results;
   *     see {@link RequestId}
   * @param leaseTtlNanos T: a cached layout is used at most this long
   * @param smallFiles whether the cluster supports the protocol of {@link SmallFiles}
   * @param fileDetails whether it supports {@link PathChange}, publish options and paths by id
   * @param featureLevel a lower bound: the level may rise later
   * @param clientRack the rack of the chunkservers on the client's host, or empty
   */
  record Greeting(
      String clusterId,
      String version,
      ServerId leader,
      long term,
      int generation,
      long newestForgetting,
      long leaseTtlNanos,
      long chunkBytes,
      int replication,
      boolean smallFiles,
      boolean fileDetails,
      FeatureLevel featureLevel,
      String clientRack) {}

  /** Creates a file and opens it for writing. The first chunk is placed near the writer. */
  CompletableFuture<OpenFile> create(RequestId id, CreateFile request, Locality writer);

  /**
   * The parameters of a new file.
   *
   * @param parents whether to create missing parent directories
   * @param replication 0 for the default of the directory, or else of the cluster
   * @param chunkBytes likewise
   * @param firstChunk whether to allocate the first chunk; false for {@code touch}
   * @param choices empty from a client that does not know file defaults
   */
  record CreateFile(
      FilePath path,
      boolean parents,
      int replication,
      long chunkBytes,
      Durability durability,
      int mode,
      boolean firstChunk,
      Optional<Choices> choices) {}

  /** Opens an existing file for appending. */
  CompletableFuture<OpenFile> openForWrite(RequestId id, FilePath path, long token);

  /**
   * Like {@link #openForWrite}, but fails with NOT_FOUND unless the path names this file. Older
   * masters open any file, so the caller must also check the reply.
   */
  CompletableFuture<OpenFile> reopenForWrite(RequestId id, FilePath path, long token, FileId file);

  /**
   * A file that this client may write.
   *
   * @param session the client's session, created by its first mutation
   * @param openNumber identifies this opening
   * @param last the file's last chunk, if any; if it is sealed, the client must add a chunk
   * @param birth the lease grant of a chunk created by this request, to be sent with the first
   *     frame
   */
  record OpenFile(
      FileStatus status,
      SessionId session,
      long openNumber,
      Optional<ChunkLayout> last,
      Optional<LeaseGrant> birth) {}

  /**
   * Logs the length of chunk {@code afterIndex} and adds the next chunk, near the writer.
   * Idempotent.
   *
   * @param neededBytes the length of the write; under a quota the chunk may be as small as that.
   *     With 0, it has room for a whole frame.
   */
  CompletableFuture<AddedChunk> addChunk(
      RequestId id,
      FileId file,
      int afterIndex,
      Optional<ChunkSeal> seal,
      int neededBytes,
      Locality writer);

  /**
   * Allocates a chunk near the writer, and its lease, to follow the file's last chunk. It is in no
   * file until {@link #attachSpare}, and its layout has no file offset.
   */
  CompletableFuture<AddedChunk> allocateSpare(
      RequestId id, FileId file, ChunkHandle predecessor, Locality writer);

  /**
   * Logs the predecessor's seal, and adds the spare to the file with what has been written to it.
   * Idempotent. The result is empty if the spare has never been in the file, and never will be.
   */
  CompletableFuture<Optional<ChunkLayout>> attachSpare(
      RequestId id, FileId file, ChunkHandle spare, ChunkSeal predecessorSeal);

  /** A chunk and, if this request created it, the lease grant to send with its first frame. */
  record AddedChunk(ChunkLayout layout, Optional<LeaseGrant> birth) {}

  /**
   * Closes one opening. Closing the last one seals the file's last chunk.
   *
   * @param sealed present if the writer has sealed the last chunk itself; ignored if the file has
   *     since gained another chunk
   * @param publication present to complete a put: the file is renamed atomically, and stays open if
   *     the rename fails
   * @param endSession whether to end the session too, as a short-lived process does
   */
  CompletableFuture<FileStatus> close(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      Optional<Publication> publication,
      boolean endSession);

  /**
   * Like {@link #close}, for a writer that knows when its application last wrote. That time becomes
   * the modification time if it is later than the file's and within a minute of the master's clock,
   * and the seal that follows keeps it.
   */
  CompletableFuture<FileStatus> closeWritten(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      long writtenMillis,
      boolean endSession);

  /**
   * The final path of a completely written file.
   *
   * @param replace whether to move an existing file to the trash
   * @param modifiedMillis the modification time; defaults to the time of the close
   */
  record Publication(
      FilePath target, boolean replace, Optional<Long> modifiedMillis, PublishOptions options) {}

  /** The file's chunks from the given index, at most {@code limit}. */
  CompletableFuture<FileLayout> layout(FilePath path, int fromIndex, int limit);

  /** Like {@link #layout(FilePath, int, int)}, by file id. */
  CompletableFuture<FileLayout> layout(FileId file, int fromIndex, int limit);

  /**
   * One chunk's layout. Waits at most {@code waitNanos} for one that the caller can use: a version
   * above {@code knownVersion}, a newly granted primary, or a seal.
   */
  CompletableFuture<ChunkLayout> chunkLayout(ChunkHandle chunk, long knownVersion, long waitNanos);

  /**
   * Returns an access token in secure mode. Fails with PERMISSION unless the caller has the access.
   */
  CompletableFuture<ChunkTokens.Token> chunkToken(ChunkTokens.Request request);

  /**
   * Reports that a writer gets no response from the primary. The master may then seal the chunk
   * early.
   */
  CompletableFuture<Void> reportSilent(ChunkHandle chunk, long version, boolean connectionReset);

  /** Reports that a reader found a corrupt replica. */
  CompletableFuture<Void> reportDamaged(ChunkHandle chunk, ServerId server, long block);

  /** Renews the client's session, reports its activity, and returns the TTL in nanoseconds. */
  CompletableFuture<Long> renew(
      ClientId client, SessionId session, Optional<ActivityReport> activity);

  /** Reports what a client has done, if no renewal does. */
  CompletableFuture<Void> reportActivity(ClientId client, ActivityReport report);

  CompletableFuture<FileStatus> stat(FilePath path);

  /**
   * Lists up to {@code limit} entries of a directory whose names sort after {@code after}. For a
   * file, returns the file itself.
   */
  CompletableFuture<List<FileStatus>> list(FilePath path, String after, int limit);

  CompletableFuture<FileStatus> mkdir(RequestId id, FilePath path, boolean parents, int mode);

  /**
   * Moves a file or directory. With {@code replace}, an existing target file moves to the trash.
   */
  CompletableFuture<FileStatus> rename(RequestId id, FilePath from, FilePath to, boolean replace);

  /** Moves a path to the trash, or deletes it permanently with {@code skipTrash}. */
  CompletableFuture<Void> delete(RequestId id, FilePath path, boolean recursive, boolean skipTrash);

  /** Moves a file or an empty directory to the trash, from which it may be removed early. */
  CompletableFuture<Void> deleteExpendable(RequestId id, FilePath path);

  /** Restores the file or directory that was most recently deleted at this path. */
  CompletableFuture<FileStatus> restore(RequestId id, FilePath path);

  /** Changes the attributes that are present. */
  CompletableFuture<FileStatus> setAttributes(RequestId id, FilePath path, Attributes attributes);

  /** New attribute values; an empty one is left unchanged. */
  record Attributes(
      Optional<Integer> replication, Optional<Integer> mode, Optional<Long> modifiedMillis) {}

  /**
   * One page of the trash, newest first.
   *
   * @param cursor 0 for the first page, then the previous page's {@code nextCursor}
   */
  CompletableFuture<TrashPage> listTrash(long cursor);

  /** One page of the present and former versions that the caller may see. */
  CompletableFuture<Versions.Page> listVersions(Versions.Query query);

  /** One page of the records of changes that the caller may see. */
  CompletableFuture<Changes.Page> listChanges(Changes.Query query);

  /** The changes below a directory after a cursor. It may wait for the first one. */
  CompletableFuture<Following.Page> followChanges(Following.Query query);

  /** One version of a key, or one page of a bucket's objects or old versions. */
  CompletableFuture<KeyVersions.Page> listKeyVersions(KeyVersions.Query query);

  /** The CRC32C of files, which depends only on their content. It needs feature level 4. */
  CompletableFuture<Checksums.Page> checksums(Checksums.Request request);

  /** A part of the trash; {@code nextCursor} is 0 on the last page. */
  record TrashPage(List<Trashed> entries, long nextCursor) {
    public TrashPage {
      entries = List.copyOf(entries);
    }
  }

  /**
   * An entry of the trash.
   *
   * @param lengthBytes for a directory, the length of all its files
   * @param symlink whether it is a symbolic link
   */
  record Trashed(
      FilePath path,
      FileId id,
      boolean folder,
      long deletedMillis,
      long lengthBytes,
      boolean symlink) {

    /** The same as {@link #folder}. */
    public boolean isDirectory() {
      return folder;
    }
  }

  /** Permanently deletes the trash entries older than this and returns their number. */
  CompletableFuture<Integer> emptyTrash(RequestId id, long olderThanMillis);

  /** Totals below a path. */
  CompletableFuture<Usage> usage(FilePath path);

  /**
   * The totals of a file or directory tree.
   *
   * @param openChunks the chunks that may hold flushed bytes that the totals leave out
   * @param moreOpenChunks whether there are such chunks besides those listed
   */
  record Usage(
      long files,
      long folders,
      long lengthBytes,
      long storedBytes,
      long chunks,
      List<OpenChunk> openChunks,
      boolean moreOpenChunks) {
    public Usage {
      openChunks = List.copyOf(openChunks);
    }

    /** Totals with no open chunks. */
    public Usage(long files, long folders, long lengthBytes, long storedBytes, long chunks) {
      this(files, folders, lengthBytes, storedBytes, chunks, List.of(), false);
    }

    /** The same as {@link #folders}. */
    public long directories() {
      return folders;
    }

    /** Whether the byte totals are lower bounds. */
    public boolean lengthIncomplete() {
      return moreOpenChunks || !openChunks.isEmpty();
    }
  }

  /**
   * The open last chunk of a file, whose length only its replicas know.
   *
   * @param fileLengthBytes the length with which the whole file is counted
   */
  record OpenChunk(FilePath path, FileId file, long fileLengthBytes, int replicas) {}

  /**
   * Reserves handles for small chunks until they are released or the client's session ends. The
   * targets form a chain that starts near the writer.
   *
   * @param avoid servers to leave out if enough others are available
   */
  CompletableFuture<SmallFiles.Reservation> reserveChunks(
      RequestId id, int count, int replication, List<ServerId> avoid, Locality writer);

  /** Opens a file for appending and keeps other writers out. FILE_IN_USE if it has a writer. */
  CompletableFuture<OpenFile> openExclusive(RequestId id, FilePath path);

  /** Returns the current state of an opening, or fails with FENCED if it has ended. */
  CompletableFuture<OpenFile> getOpening(FileId file, long openNumber);

  /**
   * Ends the opening of the file's exclusive writer, and returns whether the file is now closed.
   */
  CompletableFuture<Boolean> recoverLease(RequestId id, FilePath path);

  /** Whether the file has no writer and its length is final. */
  CompletableFuture<Boolean> isFileClosed(FilePath path);

  /** Moves the chunks of the sources to the end of the target and removes the sources. */
  CompletableFuture<FileStatus> concat(RequestId id, FilePath target, List<FilePath> sources);

  /** Renames with a rule for an existing target. */
  CompletableFuture<FileStatus> move(RequestId id, FilePath from, FilePath to, RenameMode mode);

  /**
   * Applies a batch of changes in order, with one log entry. A batch with a {@link PathChange} or a
   * {@link ChangeGroup} fails as a whole, with INVALID_ARGUMENT, until all masters support those.
   */
  CompletableFuture<SmallFiles.BatchResult> writeFiles(RequestId id, SmallFiles.Batch batch);

  /**
   * Opens a session for cache leases; see {@link Caching}.
   *
   * @param name shown to operators
   * @param maxLeases beyond this many, the master revokes the oldest
   */
  CompletableFuture<Caching.Session> openCacheSession(ClientId client, String name, int maxLeases);

  /**
   * Renews a cache session, reports the client's activity, and waits for revocations.
   *
   * @param acknowledged the number of revocations that the client has applied in this session
   */
  CompletableFuture<Caching.Renewal> renewCacheSession(
      Caching.Session session, long acknowledged, Optional<ActivityReport> activity);

  /** Gives up all leases of a session. The client must already have stopped using them. */
  CompletableFuture<Void> closeCacheSession(Caching.Session session);

  /** Returns a path's status and first chunks, under a cache lease if possible. */
  CompletableFuture<Caching.Lookup> cacheLookup(
      Caching.Session session, FilePath path, int maxChunks);

  /** Lists the entries of a directory that follow a name, under cache leases where possible. */
  CompletableFuture<Caching.Listing> cacheList(
      Caching.Session session, FilePath directory, String after, int limit);

  /** Like {@link #writeFiles}, after releasing cache leases. */
  CompletableFuture<Caching.FilesWritten> cacheWriteFiles(
      RequestId id, SmallFiles.Batch batch, Caching.Release release);

  /** Opens a session for delegations, which is renewed and closed like a cache session. */
  CompletableFuture<Delegating.Session> openDelegationSession(ClientId client, String name);

  /**
   * Asks for a delegation, which replaces the session's own ones below the directory. The reply is
   * leased, and has the directory's status, if it is granted.
   */
  CompletableFuture<Caching.Lookup> delegate(Caching.Session session, FilePath directory);

  /**
   * Reserves room in the quotas of a delegated directory. The reply replaces the earlier allowance,
   * and must also cover the changes that were not applied when this was called.
   */
  CompletableFuture<Delegating.Allowance> requestAllowance(
      Caching.Session session, FilePath directory);

  /**
   * Returns the chunk that holds the offset, or else the file's last chunk, after trying to make it
   * writable. Fails with UNKNOWN_SESSION if the opening has ended, and FENCED if its token is too
   * small.
   */
  CompletableFuture<FileLayout> locateWrite(FileId file, long openNumber, long offset);

  /**
   * Atomically shortens a file that the client has open. INVALID_ARGUMENT if it is shorter already.
   *
   * @param skipTrash whether a truncation to zero discards the content, instead of keeping it
   */
  CompletableFuture<Void> truncate(RequestId id, FileId file, long lengthBytes, boolean skipTrash);

  /**
   * Adds holes to a file that the client has open. Fails with RECORD_TOO_LARGE if the file would be
   * too long, and with INVALID_ARGUMENT until all masters support holes.
   */
  CompletableFuture<Void> makeHole(RequestId id, FileId file, HoleChange change);

  /** Changes the owner and the group, where present. */
  CompletableFuture<FileStatus> setOwner(
      RequestId id, FilePath path, Optional<String> owner, Optional<String> group);

  /** Fails with PERMISSION unless the caller has this access, a sum of {@code FileMode} bits. */
  CompletableFuture<Void> checkAccess(FilePath path, int access);

  /** Fails if permissions or snapshots would refuse a recursive delete. Changes nothing. */
  CompletableFuture<Void> checkDelete(FilePath path);

  /**
   * Changes an extended attribute, creates a link, holds or publishes a file. The other kinds of
   * change need {@link #writeFiles}.
   */
  CompletableFuture<PathChange.Result> changePath(RequestId id, FilePath path, PathChange change);

  /** Replaces a directory's quota. */
  CompletableFuture<Void> setQuota(RequestId id, FilePath path, Quota quota);

  /** Returns a directory's quota and usage. */
  CompletableFuture<QuotaUsage> quota(FilePath path);
}
