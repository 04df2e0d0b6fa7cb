package io.leasefs.common.api;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.RewriteOrigins;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Messages and limits of the small-file protocol, which needs no lease because its chunks are
 * sealed from the start.
 *
 * <ol>
 *   <li>{@link MasterApi#reserveChunks} gives a client session a range of handles and a set of
 *       servers.
 *   <li>{@link ChunkApi#storeChunks} stores each chunk on all of those servers. A handle is used
 *       for one attempt only.
 *   <li>{@link MasterApi#writeFiles} commits the chunks to files, many in one log entry.
 * </ol>
 *
 * <p>A replica that is not committed when its reservation ends is garbage.
 */
public final class SmallFiles {
  /** The largest file that is written this way. */
  public static final int MAX_FILE_BYTES = 256 << 10;

  /** The most chunks, changes or released reservations in one request. */
  public static final int MAX_BATCH = 512;

  /** The most content in one request to a chunkserver. */
  public static final int MAX_BATCH_BYTES = 1 << 20;

  /** The largest content of a {@link Put} with {@link Feature#LARGE_PUTS}. */
  public static final int MAX_PUT_BYTES = MAX_BATCH_BYTES;

  /** The limit on the sum of {@link Change#pathChars} in one request to the master. */
  public static final int MAX_BATCH_PATH_CHARS = 128 << 10;

  /** The most handles in one reservation. */
  public static final int MAX_RESERVED = 1024;

  private SmallFiles() {}

  /**
   * {@code count} consecutive handles, each paired with the file id that a {@link Put} of it gets.
   */
  public record Reservation(
      SessionId session,
      ChunkHandle firstChunk,
      FileId firstFile,
      int count,
      List<Target> targets) {
    public Reservation {
      targets = List.copyOf(targets);
    }

    public boolean contains(ChunkHandle chunk) {
      return chunk.value() >= firstChunk.value() && chunk.value() - firstChunk.value() < count;
    }
  }

  /** A disk that stores one replica of every chunk of a reservation. */
  public record Target(ServerId server, DiskId disk, ServerAddress address) {}

  /**
   * A whole chunk with its CRC32C. Its version is 1 and its replica id equals its handle.
   *
   * @param sync whether to fsync it whatever its durability
   */
  public record Chunk(ChunkSpec spec, int checksum, ByteBuffer content, boolean sync) {

    public Content summary() {
      return new Content(spec.handle(), content.remaining(), checksum);
    }
  }

  /** A reserved chunk that every target of its reservation has stored. */
  public record Content(ChunkHandle chunk, int lengthBytes, int checksum) {
    /** The same seal as that of a chunk whose first append sealed it. */
    public ChunkSeal seal() {
      return new ChunkSeal(1, lengthBytes, checksum);
    }
  }

  /**
   * A change to the namespace. It fails with STALE_VERSION if its content must be stored again
   * under a new reservation.
   */
  public sealed interface Change
      permits Create,
          Close,
          Put,
          PathChange.At,
          ChangeGroup,
          Delegating.Changes,
          Delegating.Rewrite {
    /** The length of the path and the extended attributes that it carries. */
    int pathChars();

    /** The chunk that it commits. */
    default Optional<Content> content() {
      return Optional.empty();
    }

    /** The members of a group or of a holder's changes, or else this change alone. */
    default List<Change> members() {
      return List.of(this);
    }
  }

  /**
   * Creates a file without a chunk and opens it. A replication or chunk size of 0 means the default
   * of the directory, or else of the cluster.
   *
   * @param exclusive keeps other writers out; ignored in a {@link Put}
   * @param overwrite permanently deletes an existing file; ignored in a {@link Put}
   * @param choices empty from a client that does not know file defaults. In the log, empty means
   *     that every setting is chosen.
   */
  public record Create(
      FilePath path,
      boolean parents,
      int replication,
      long chunkBytes,
      Durability durability,
      int mode,
      boolean exclusive,
      boolean overwrite,
      Optional<Choices> choices)
      implements Change {

    /** Creates a file that must not exist and may have several writers. */
    public Create(
        FilePath path,
        boolean parents,
        int replication,
        long chunkBytes,
        Durability durability,
        int mode) {
      this(
          path, parents, replication, chunkBytes, durability, mode, false, false, Optional.empty());
    }

    /** Returns a copy for an exclusive writer. */
    public Create asExclusive(boolean overwriting) {
      return new Create(
          path, parents, replication, chunkBytes, durability, mode, true, overwriting, choices);
    }

    public Create withDefaults(int defaultReplication, long defaultChunkBytes) {
      return new Create(
          path,
          parents,
          replication == 0 ? defaultReplication : replication,
          chunkBytes == 0 ? defaultChunkBytes : chunkBytes,
          durability,
          mode,
          exclusive,
          overwrite,
          choices);
    }

    @Internal
    public Create withChoices(Optional<Choices> chosen) {
      return new Create(
          path, parents, replication, chunkBytes, durability, mode, exclusive, overwrite, chosen);
    }

    /** Returns a copy whose settings no directory replaces. */
    @Internal
    public Create exactly() {
      return withChoices(Optional.of(Choices.ALL));
    }

    /** Whether a directory's file defaults can replace any of its settings. */
    @Internal
    public boolean followsDirectory() {
      return !choices.orElse(Choices.ALL).equals(Choices.ALL);
    }

    @Internal
    public FileDefaults settings() {
      return new FileDefaults(replication, chunkBytes, durability);
    }

    /** Returns a copy in which a directory's defaults replace the settings that are not chosen. */
    @Internal
    public Create following(FileDefaults directory) {
      FileDefaults all = choices.orElse(Choices.ALL).remaining(directory).orElse(settings());
      return new Create(
          path,
          parents,
          all.replication(),
          all.chunkBytes(),
          all.durability(),
          mode,
          exclusive,
          overwrite,
          choices);
    }

    @Override
    public int pathChars() {
      return path.text().length();
    }
  }

  /**
   * Closes a file. The content becomes its first chunk, which fails if the file has had another
   * writer, or if the opening was exclusive and has ended.
   */
  public record Close(
      FileId file,
      long openNumber,
      Optional<Content> content,
      Optional<MasterApi.Publication> publication,
      boolean exclusive,
      Optional<Long> writtenMillis)
      implements Change {

    @Override
    public int pathChars() {
      return publication
          .map(to -> to.target().text().length() + to.options().xattrs().sizeBytes())
          .orElse(0);
    }
  }

  /** Creates a complete, closed file. With {@code replace}, an existing file moves to the trash. */
  public record Put(
      Create file,
      Optional<Content> content,
      boolean replace,
      Optional<Long> modifiedMillis,
      PublishOptions options)
      implements Change {

    @Override
    public int pathChars() {
      return file.pathChars() + options.xattrs().sizeBytes();
    }
  }

  /**
   * Says that a program has a file open for writing, or that this has ended. Followers are told
   * that a file is written only when no session has a mark on it.
   *
   * @param number an end does not remove a mark with a higher one, which it may have overtaken
   */
  @Internal
  public record WriterMark(FileId file, long number, boolean ended) {}

  /**
   * Changes that are applied in order; each succeeds or fails on its own.
   *
   * @param released the first handles of reservations that end after the changes
   * @param endSession ends the client's session if it has no open file after the changes
   */
  public record Batch(
      List<Change> changes,
      List<ChunkHandle> released,
      boolean endSession,
      @Internal List<WriterMark> marks) {
    public Batch {
      changes = List.copyOf(changes);
      released = List.copyOf(released);
      marks = List.copyOf(marks);
    }

    /** A batch without marks. */
    public Batch(List<Change> changes, List<ChunkHandle> released, boolean endSession) {
      this(changes, released, endSession, List.of());
    }

    /** This batch with other changes. */
    @Internal
    public Batch with(List<Change> others) {
      return new Batch(others, released, endSession, marks);
    }

    /** A batch that ends no reservation and no session. */
    @Internal
    public static Batch of(List<Change> changes) {
      return new Batch(changes, List.of(), /* endSession= */ false);
    }

    /** The changes, with each group replaced by its members. */
    public List<Change> members() {
      return changes.size() == 1
          ? changes.get(0).members()
          : changes.stream().flatMap(change -> change.members().stream()).toList();
    }
  }

  /**
   * The answer to a batch.
   *
   * @param openNumber identifies the opening of each file that the batch created
   * @param outcomes one for each of {@link Batch#members}, in order
   */
  public record BatchResult(SessionId session, long openNumber, List<Outcome> outcomes) {
    public BatchResult {
      outcomes = List.copyOf(outcomes);
    }
  }

  /** The result of one change. */
  public sealed interface Outcome {}

  /** The change took effect. */
  public record Succeeded(FileStatus status) implements Outcome {}

  /**
   * The change had no effect, or its file has since been deleted permanently.
   *
   * @param path the path that the failure is about, or empty
   */
  public record Failed(ErrorCode code, String message, ErrorReason reason, String path)
      implements Outcome {
    /** A failure without a path, whose reason follows from its message. */
    public Failed(ErrorCode code, String message) {
      this(code, message, ErrorReason.decode(code, message), "");
    }

    public LeaseFsException toException() {
      return new LeaseFsException(code, reason, path, message, null, null);
    }
  }

  /**
   * Throws INVALID_ARGUMENT if the chunks exceed a limit or repeat a handle, and CORRUPT on a
   * checksum mismatch.
   */
  public static void verify(List<Chunk> chunks) {
    requireRange("chunks in a batch", chunks.size(), 1, MAX_BATCH);
    Set<ChunkHandle> handles = new HashSet<>();
    long bytes = 0;
    for (Chunk chunk : chunks) {
      ChunkHandle handle = chunk.spec().handle();
      requireRange("length of a small chunk", chunk.content().remaining(), 1, MAX_PUT_BYTES);
      bytes += chunk.content().remaining();
      ChunkOrigin origin = chunk.spec().origin();
      if (!origin.isEmpty()
          && !origin.equals(ChunkOrigin.REWRITE)
          && RewriteOrigins.writer(origin).isEmpty()) {
        throw invalid("chunk " + handle + " has an origin that only the master may give");
      }
      if (!handles.add(handle)) {
        throw invalid("chunk " + handle + " occurs twice in the batch");
      }
      if (Crc32c.of(chunk.content()) != chunk.checksum()) {
        throw new LeaseFsException(
            ErrorCode.CORRUPT, "chunk " + handle + ": content does not match its checksum");
      }
    }
    requireRange("bytes in a batch", bytes, 1, MAX_BATCH_BYTES);
  }

  /** Throws INVALID_ARGUMENT if the batch exceeds a limit. */
  public static void verify(Batch batch) {
    for (Change change : batch.changes()) {
      if (change instanceof Delegating.Changes
          ? batch.changes().size() > 1
          : Loops.any(change.members(), Delegating.Rewrite.class::isInstance)) {
        throw invalid("a holder's changes need a batch of their own");
      }
    }
    requireRange("changes in a batch", batch.members().size(), 0, MAX_BATCH);
    requireRange("released reservations", batch.released().size(), 0, MAX_BATCH);
    requireRange("marks of writers", batch.marks().size(), 0, 2L * MAX_BATCH);
    requireRange(
        "total path length of a batch",
        Loops.sum(batch.changes(), Change::pathChars),
        0,
        MAX_BATCH_PATH_CHARS);
  }

  private static void requireRange(String what, long value, long min, long max) {
    if (value < min || value > max) {
      throw invalid(what + " must be " + min + " to " + max + ", not " + value);
    }
  }
}
