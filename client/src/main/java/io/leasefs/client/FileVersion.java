package io.leasefs.client;

import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.util.Optional;

/**
 * One version of a file or directory.
 *
 * @param id names it for {@link History#planVersion}: {@code current}, the number of a trash entry,
 *     the version id of an old version, or the path of a snapshot
 * @param until when it was removed, or when the snapshot was taken; empty for the current version
 * @param status its attributes. In a snapshot, the path is the one at which it can be read.
 */
public record FileVersion(String id, Source source, Optional<Instant> until, FileStatus status) {
  /** Where a version is kept. */
  public enum Source {
    CURRENT,
    TRASH,
    SNAPSHOT,
    /** A versioned bucket keeps it. */
    OLD_VERSION
  }
}
