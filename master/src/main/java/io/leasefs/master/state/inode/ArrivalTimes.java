package io.leasefs.master.state.inode;

import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Remembers when files and directories were moved, linked or restored to their names. The change
 * time cannot tell that, because a new mode or a new entry of a directory advances it too.
 *
 * <p>To save memory, nothing is recorded for what arrives in the second in which it was written, as
 * most uploads do.
 */
public final class ArrivalTimes {
  private final NavigableMap<Long, Long> millis = new TreeMap<>();
  private final BooleanSupplier enabled;

  public ArrivalTimes(BooleanSupplier enabled) {
    this.enabled = enabled;
  }

  /** Call when an entry, or everything below it, has got its path. */
  public void record(Inode entry, long wallMillis) {
    Inode inode = entry.named();
    long written =
        inode instanceof Inode.Directory
            ? inode.createdMillis
            : Math.max(inode.createdMillis, inode.modifiedMillis);
    if (enabled.getAsBoolean() && wallMillis > 0 && wallMillis / 1000 > written / 1000) {
      millis.merge(inode.id, wallMillis, Math::max);
    }
  }

  /** Call before a file becomes an old version, which then has no directories above it. */
  public void keep(Inode entry) {
    record(entry, of(entry));
  }

  /**
   * The latest arrival of an entry or of a directory above it; 0 if none is recorded, and in a
   * snapshot, which never changes.
   */
  public long of(Inode entry) {
    long latest = 0;
    for (Inode at = entry; at != null && !millis.isEmpty(); at = at.parent) {
      if (at.holdsSnapshots()) {
        return 0;
      }
      latest = Math.max(latest, millis.getOrDefault(at.named().id, 0L));
    }
    return latest;
  }

  public void forget(Inode inode) {
    millis.remove(inode.id);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addPairs(millis);
  }

  public void read(StateSource source) {
    source.pairs(millis::put);
  }
}
