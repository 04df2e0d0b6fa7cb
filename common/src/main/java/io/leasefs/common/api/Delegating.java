package io.leasefs.common.api;

import com.google.common.primitives.Longs;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;

/**
 * Messages of delegations. A delegation is an exclusive cache lease on a directory and everything
 * below it. Its holder may answer lookups, grant range locks and delay changes there. Another
 * client's lookup waits until the holder has sent those changes. Its change or lock recalls the
 * delegation.
 *
 * <p>Delegations belong to a {@link Caching} session that holds no shared leases. A recall is a
 * revocation in that session.
 */
public final class Delegating {
  /** The number of inode ids that a session reserves. */
  public static final int IDS = 16_384;

  /** The most delegations of one session. Beyond that, the master recalls the oldest. */
  public static final int MAX_HELD = 64;

  private Delegating() {}

  /**
   * A session for delegations.
   *
   * @param firstId the first of {@link #IDS} ids that the holder may give to new inodes
   */
  public record Session(Caching.Session leases, FileId firstId, LeaderTime time) {}

  /** The leader's time of day when it got a request, and when it answered. */
  public record LeaderTime(long askedMillis, long answeredMillis) {
    /** As from a master of release 0.7. */
    public static final LeaderTime UNKNOWN = new LeaderTime(0, 0);
  }

  /** What a revocation asks of a holder. */
  public enum Demand {
    /** Return the delegation, because another writer needs it. */
    YIELD,
    /** Return it for any other reason. */
    RETURN,
    /** Send its delayed changes, and keep it. */
    FLUSH
  }

  /** What a holder must know of a grant or lookup besides the status. */
  public enum Condition {
    /** Changes in the granted directory need an {@link Allowance}. */
    UNDER_QUOTA,
    /** The directory has an entry that is not listed, and cannot be removed. */
    HAS_SNAPSHOTS,
    /** Only a request in progress has prevented the grant. */
    REQUEST_PENDING
  }

  /** What a holder may add to a delegated directory under a quota. Directories count as files. */
  public record Allowance(long bytes, long files) {
    public static final Allowance NONE = new Allowance(0, 0);
  }

  /**
   * Changes that a holder has already shown to its programs. They apply in order until one fails,
   * and the rest then report that failure. All fail with FENCED once the session has ended.
   */
  public record Changes(SessionId session, List<Step> steps) implements SmallFiles.Change {
    public Changes {
      steps = List.copyOf(steps);
    }

    @Override
    public int pathChars() {
      int chars = 0;
      for (Step step : steps) {
        chars += step.change().pathChars();
      }
      return chars;
    }

    @Override
    public List<SmallFiles.Change> members() {
      return Loops.map(steps, Step::change);
    }
  }

  /**
   * One of a holder's changes.
   *
   * @param wallMillis the time of the change, which is used if it is within a minute of the
   *     master's
   * @param created present if the change creates one inode
   */
  public record Step(SmallFiles.Change change, long wallMillis, Optional<NewInode> created) {
    public Step {
      if (change instanceof Changes || change instanceof ChangeGroup) {
        throw new IllegalArgumentException("a step is a single change");
      }
    }
  }

  /**
   * What a holder has shown of an inode that it has created.
   *
   * @param owner empty for the administrators, like the group
   */
  public record NewInode(FileId id, String owner, String group, long changedMillis) {}

  /**
   * Replaces the content of a small file that the same session has created. Only in a step.
   *
   * @param keepFormer whether the former content goes to the trash, as after a truncation to zero
   */
  public record Rewrite(
      FileId file, Optional<SmallFiles.Content> content, long modifiedMillis, boolean keepFormer)
      implements SmallFiles.Change {
    @Override
    public int pathChars() {
      return 0;
    }
  }

  /** The name of the range lock that stands for a file's locks of one family, such as "flock". */
  public static String lockName(String family, FileId file) {
    return family + ":" + file;
  }

  /** The file that a range lock stands for, if any. */
  public static Optional<FileId> lockedFile(String name) {
    if (!name.startsWith("flock:") && !name.startsWith("fcntl:")) {
      return Optional.empty();
    }
    return Optional.ofNullable(Longs.tryParse(name.substring(name.indexOf(':') + 1)))
        .filter(id -> id >= 0)
        .map(FileId::new);
  }
}
