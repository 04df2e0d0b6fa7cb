package io.leasefs.master.state;

import io.leasefs.common.model.FileId;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.upgrade.RuleChange;

/**
 * Decides whether the seal of a chunk changes its file's modification time.
 *
 * <p>The master learns of writes only from a seal, which can come seconds after the last writer has
 * closed the file. A time that a user sets in between is marked as final, and seals keep it until a
 * writer opens or closes the file.
 *
 * <p>While a file is open, the time of a seal, truncation or hole is provisional. The only writer
 * replaces it with the earlier time of its last write, which programs have already seen.
 *
 * <p>A user may also set the time after that write, and before the writer closes. The leader then
 * seals the file's chunks first, so that any later write must reopen or add one. If none does, the
 * close keeps the user's time. No clock is needed to order the two.
 *
 * <p>Writers can still close their files in a mirror's frozen source, but such a close does not set
 * the time of the last write. The leader also reopens no chunk for them, even for a request from
 * before the freeze, because sealing the chunk again would change the file's time.
 */
final class ModificationTimes {
  /**
   * A writer's time that is further from the master's is not used. Logged closes depend on this.
   */
  private static final long MAX_SKEW_MILLIS = 60_000;

  private final Namespace namespace;

  ModificationTimes(Namespace namespace) {
    this.namespace = namespace;
  }

  /** A client's time if it is near the master's, and otherwise the master's. */
  static long plausible(long clientMillis, long wallMillis) {
    return clientMillis >= wallMillis - MAX_SKEW_MILLIS
            && clientMillis <= wallMillis + MAX_SKEW_MILLIS
        ? clientMillis
        : wallMillis;
  }

  /** Applies a time that a user has chosen. */
  void set(Inode inode, long modifiedMillis) {
    namespace.inodes.setExactTimes(inode, inode.exactTimes().withoutModified());
    namespace.edit(inode).modifiedMillis = modifiedMillis;
    FileId id = new FileId(inode.id);
    if (inode instanceof Inode.File file && openChunks(file) > 0) {
      namespace.changes.mayBeWhole(file, namespace.writers.mayWriteOpenChunks(id));
      namespace.writers.setFinalTime(id, /* isFinal= */ true);
    } else if (namespace.has(RuleChange.TIMES_SET_WHILE_OPEN)
        && !namespace.writers.openings(id).isEmpty()) {
      namespace.writers.markTimeSetSinceWrite(id, /* isSet= */ true);
    }
  }

  /** The file's content has changed, or can change from now on without the master's knowledge. */
  void mayBeWritten(FileId file) {
    namespace.writers.markTimeSetSinceWrite(file, /* isSet= */ false);
  }

  /** A writer is closing the file, and may have written since a time was set. */
  void closing(FileId file) {
    namespace.writers.setFinalTime(file, /* isFinal= */ false);
  }

  /** A file's times at one moment. */
  record Times(long modifiedMillis, long changedMillis) {
    static Times of(Inode file) {
      return new Times(file.modifiedMillis, file.changedMillis);
    }
  }

  /** The master has learned of a change of the content. */
  void contentChanged(Inode.File file, long wallMillis) {
    namespace.changes.written(file, wallMillis);
    advance(file, wallMillis);
  }

  private void advance(Inode.File file, long wallMillis) {
    FileId id = new FileId(file.id);
    mayBeWritten(id);
    if (namespace.has(RuleChange.PROVISIONAL_TIMES) && !namespace.writers.openings(id).isEmpty()) {
      Times former = settled(file);
      namespace.writers.setProvisionalTime(
          id,
          new WriterTable.ProvisionalTime(wallMillis, former.modifiedMillis, former.changedMillis));
    }
    namespace.edit(file).setModified(wallMillis);
  }

  /** The file's times without a provisional one, unless that may stand for another writer. */
  Times settled(Inode.File file) {
    FileId id = new FileId(file.id);
    WriterTable.ProvisionalTime time = namespace.writers.provisionalTime(id).orElse(null);
    if (time == null
        || time.millis() != file.modifiedMillis
        || namespace.writers.openings(id).size() > 1) {
      return Times.of(file);
    }
    return new Times(
        time.formerModifiedMillis(),
        file.changedMillis == time.millis() ? time.formerChangedMillis() : file.changedMillis);
  }

  /**
   * Applies the time of a writer's last write, after its close. Content versions derive from the
   * modification time, so it must change whatever the writer's clock says. It moves back only from
   * a provisional time, or one that a user has set in the future.
   *
   * @param before the {@link #settled} times before the close, whose seal has replaced them
   */
  void written(Inode.File file, Times before, long writtenMillis, long wallMillis) {
    long time = plausible(writtenMillis, wallMillis);
    if (before.modifiedMillis <= wallMillis + MAX_SKEW_MILLIS) {
      time = Math.max(time, before.modifiedMillis + 1);
    }
    namespace.edit(file).modifiedMillis = time;
    file.changedMillis = Math.max(before.changedMillis, time);
    FileId id = new FileId(file.id);
    if (namespace.writers.openings(id).isEmpty() && openChunks(file) > 0) {
      namespace.writers.setFinalTime(id, /* isFinal= */ true);
    }
  }

  /**
   * A chunk that is reopened while its file has no writer is only being trimmed or repaired. The
   * seal of another open chunk may still have writes to report.
   */
  void reopened(FileId file) {
    mayBeWritten(file);
    if (namespace.writers.openings(file).isEmpty()
        && openChunks(namespace.lookup.requireFile(file)) == 1) {
      namespace.writers.setFinalTime(file, /* isFinal= */ true);
    }
  }

  /**
   * An open chunk of the file has been sealed.
   *
   * @param written false if the chunk has the content with which it was opened
   */
  void sealed(FileId id, boolean hasData, boolean written, long wallMillis) {
    Inode.File file = namespace.lookup.requireFile(id);
    // With a final time and no writer, the change that has set that time has left a record.
    boolean byWriter = namespace.writers.mayWriteOpenChunks(id);
    if (written && byWriter) {
      namespace.changes.written(file, wallMillis);
    }
    namespace.changes.mayBeWhole(file, written || byWriter);
    if (namespace.writers.hasFinalTime(id)) {
      namespace.writers.setFinalTime(id, openChunks(file) > 0);
    } else if (hasData) {
      advance(file, wallMillis);
    }
  }

  /** Counts no further than two, because a file may have hundreds. */
  private long openChunks(Inode.File file) {
    return namespace.chunks.inUse(new FileId(file.id)).stream()
        .filter(namespace.chunks.unsealed()::contains)
        .limit(2)
        .count();
  }
}
