package io.leasefs.common.api;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.VersionId;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One change at or below a followed directory.
 *
 * @param path the path at the time of the change
 * @param from the former path of a moved entry
 * @param subtree for {@link Kind#RESCAN}, whether all levels below the directory must be scanned,
 *     and not only its own entries. For a directory that was created, moved or deleted, whether it
 *     had entries.
 * @param file the same for all hard links
 * @param lengthBytes present for {@link Kind#WRITTEN}, and if a closed regular file was moved
 * @param time in whole milliseconds, by the clock of the master or of a mount, so it can go back
 * @param cursor continues directly after this change
 */
public record FileChange(
    Kind kind,
    FilePath path,
    Optional<FilePath> from,
    boolean directory,
    boolean subtree,
    FileId file,
    OptionalLong lengthBytes,
    Instant time,
    String cursor,
    @Internal Details details) {
  public FileChange {
    time = time.truncatedTo(ChronoUnit.MILLIS);
  }

  /** What has happened. */
  public enum Kind {
    /** A file or an empty directory has taken this path, in place of whatever had it. */
    CREATED,
    /** The file has new content, and its last writer has closed it. */
    WRITTEN,
    /** The entry was renamed, with everything below it. */
    MOVED,
    /** The entry is gone, with everything below it. */
    DELETED,
    /** The owner, permissions or extended attributes were set, or the times of a file. */
    ATTRIBUTES,
    /** Changes in this directory cannot be reported one by one, so the reader must scan it. */
    RESCAN
  }

  /** Why a name has come or gone. */
  @Internal
  public enum Cause {
    ORDINARY,
    /** Deleted because another entry has taken the name in the same step. */
    REPLACED,
    /** Two entries have exchanged their names. */
    EXCHANGE,
    /** A delete marker was added. */
    MARKER,
    /** One version was permanently deleted, or an old version has become the latest again. */
    VERSION
  }

  /**
   * What an S3 gateway needs in addition.
   *
   * @param position never falls within a feed; the changes of one record have the same
   * @param version that of the marker or of the deleted version, or else of a closed file
   */
  @Internal
  public record Details(long position, boolean symlink, Cause cause, VersionId version) {}
}
