package io.leasefs.client.history;

import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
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

  /** For a new directory, the record by which the lost one left the path, if that is known. */
  @Nullable Change departure;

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

  static String access(FileStatus status) {
    return Changes.access(status.mode(), status.owner(), status.group(), status.acl());
  }

  /** How a directory differs from the lost one that left its path by this record. */
  static Optional<Plan.Doubt> difference(
      FilePath path, FileStatus now, @Nullable Change departure) {
    String was = departure == null ? "" : departure.access();
    if (was.isEmpty() || !Changes.areOnlyMarks(now.details().xattrs())) {
      return Optional.of(new Plan.Doubt(path, "its former attributes are no longer kept"));
    }
    return Optional.of(new Plan.Doubt(path, "is " + access(now) + ", but was " + was))
        .filter(doubt -> !was.equals(access(now)));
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
