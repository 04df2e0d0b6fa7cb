package io.leasefs.master.state.upgrade.migration;

import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Optional;

/**
 * Adds to the state what the rules of a higher feature level expect, and the lower levels did not
 * record.
 */
public final class Migrations {
  private final Namespace namespace;
  private final Runnable markWritersUnknown;
  private final Runnable abandonCopies;

  /**
   * @param markWritersUnknown notes that any client may have written the files that are in use
   * @param abandonCopies gives up the reserved copies of chunks, and the unfinished parity
   */
  public Migrations(Namespace namespace, Runnable markWritersUnknown, Runnable abandonCopies) {
    this.namespace = namespace;
    this.markWritersUnknown = markWritersUnknown;
    this.abandonCopies = abandonCopies;
  }

  /** Call when the state has just risen from this level. */
  public void runSince(FeatureLevel former) {
    if (isNew(RuleChange.REVISED_RULES, former)) {
      chargeTrash();
    }
    if (isNew(RuleChange.CLIENT_EVICTION, former)) {
      markWritersUnknown.run();
    }
    if (isNew(RuleChange.SCHEDULE_TIERS, former)) {
      recordLockedPaths();
    }
    if (isNew(RuleChange.CHUNK_ORIGINS, former)) {
      // Unfinished copies and parity have no origin, so restoring a later backup would not find
      // them.
      abandonCopies.run();
    }
    if (!former.has(Feature.CHANGE_RECORDS) && namespace.has(Feature.CHANGE_RECORDS)) {
      namespace.changes.start();
    }
  }

  private boolean isNew(RuleChange change, FeatureLevel former) {
    return !change.appliesAt(former) && namespace.has(change);
  }

  /** Level 0 records no origins, so the trash is charged to what is left of its paths. */
  private void chargeTrash() {
    for (Trash.Entry entry : namespace.trash.before(Long.MAX_VALUE, Optional.empty())) {
      Inode.Directory origin = namespace.lookup.root();
      for (String name : entry.path().parent().names()) {
        if (!(origin.children.get(Names.bytes(name)) instanceof Inode.Directory next)
            || next.holdsSnapshots()) {
          break;
        }
        origin = next;
      }
      namespace.deleted.charge(namespace.lookup.known(entry.inode()), origin);
    }
  }

  /** Below level 4, a locked schedule does not record the path that it protects. */
  private void recordLockedPaths() {
    for (FileId id : namespace.schedules.directories()) {
      Inode directory = namespace.lookup.known(id.value());
      if (namespace.snapshotLocks.leftMillis(directory) > 0) {
        namespace.schedules.recordPath(directory);
      }
    }
  }
}
