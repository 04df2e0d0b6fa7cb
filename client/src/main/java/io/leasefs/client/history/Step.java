package io.leasefs.client.history;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import org.jspecify.annotations.Nullable;

/** One change of a restore. The planner writes its fields, except for the result. */
public final class Step {
  /** What the change means to the user. */
  public enum Kind {
    CREATE,
    REPLACE,
    REMOVE,
    MOVE,
    /** Changes attributes of a directory that stays. */
    ADJUST,
    /** Is needed for another step, and is reported only if it fails. */
    SUPPORT,
    /** Its failure is not reported. */
    OPTIONAL
  }

  public final Kind kind;
  public final FilePath path;

  /** The runner replaces a link that the master refuses by the copy that it stands for. */
  PathChange change;

  /** The path to which the change applies. Only for a rename is that not {@link #path}. */
  FilePath subject;

  /** Whether it removes a directory out of which earlier steps move entries. */
  boolean needsMoves;

  /** The version that it puts at the path. */
  @Nullable Version version;

  /** It is skipped unless this step succeeds. */
  @Nullable Step prerequisite;

  /** If present, the change is replaced by one that sets the mode which that step has left. */
  @Nullable Step modeFrom;

  /** Written by the runner: null unless the step has succeeded. */
  @Nullable FileStatus result;

  long entries = 1;

  Step(Kind kind, FilePath path, PathChange change) {
    this.kind = kind;
    this.path = path;
    this.subject = path;
    this.change = change;
  }

  /** The number of files and directories that it affects, as far as the caller can see them. */
  public long entries() {
    return entries;
  }

  public boolean hasSucceeded() {
    return result != null;
  }

  /** Whether it creates a directory with mode 0755, because no version of it is kept. */
  public boolean makesNewDirectory() {
    return change instanceof PathChange.Mkdir made && made.mode() == StepPlanner.NEW_DIRECTORY_MODE;
  }

  boolean isMove() {
    return change instanceof PathChange.Rename;
  }

  /** Whether it changes the paths by which later steps name their files. */
  boolean movesDirectory() {
    return isMove() && version != null && version.isDirectory();
  }

  /** Such as {@code 0640 alice:staff}. */
  static String access(FileStatus status) {
    return "%04o %s:%s%s"
        .formatted(
            status.mode(),
            FileStatus.displayName(status.owner()),
            FileStatus.displayName(status.group()),
            status.acl().isEmpty() ? "" : " with the ACL " + status.acl());
  }

  Step of(Version wanted) {
    version = wanted;
    return this;
  }

  Step after(@Nullable Step other) {
    prerequisite = other;
    return this;
  }
}
