package io.leasefs.master.state.reads;

import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.changes.Ancestors;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.state.changes.ChangeRecord;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Matches new records with waiting readers. The id of a directory is the key for the changes at and
 * below it, and the complement of that id is the key for its rename or removal.
 */
public final class FeedKeys {
  private final Namespace namespace;

  public FeedKeys(Namespace namespace) {
    this.namespace = namespace;
  }

  /** The follower of a missing directory waits for the last one on the way to it. */
  public List<Long> keysOf(FilePath path) {
    List<Long> keys = new ArrayList<>();
    Inode last = namespace.lookup.root();
    for (String name : path.names()) {
      if (!(Inode.listedChild(last, name) instanceof Inode.Directory next)) {
        break;
      }
      last = next;
      keys.add(~last.id);
    }
    keys.add(last.id);
    return keys;
  }

  /**
   * Passes on the keys of the records after a position, or all awaited keys if one of those records
   * is missing. Returns the last position.
   */
  public long changedKeys(long position, Set<Long> awaited, LongConsumer changed) {
    ChangeLog log = namespace.changes;
    long found = 0;
    Ancestors previous = ChangeLog.NOWHERE.ancestors();
    for (ChangeRecord change : log.after(position, Long.MIN_VALUE, Set.of())) {
      found++;
      if (change.directory()) {
        changed.accept(change.kind() == Kind.ATTRIBUTES ? change.file() : ~change.file());
      }
      for (ChangeRecord.Place place : change.places()) {
        for (int i = 0; place.ancestors() != previous && i < place.ancestors().size(); i++) {
          changed.accept(place.ancestors().id(i));
        }
        previous = place.ancestors();
      }
    }
    if (found < log.lastPosition() - position) {
      List.copyOf(awaited).forEach(changed::accept);
    }
    return log.lastPosition();
  }
}
