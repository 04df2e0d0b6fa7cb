package io.leasefs.master.cache.lease;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.model.FilePath;
import it.unimi.dsi.fastutil.objects.ObjectOpenHashSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The shared leases on one path. The revoked ones come last, in the order of their revocation. */
final class LeasedPath {
  /** With more leases, a hash table finds that of a holder. */
  private static final int MAX_SEARCHED = 16;

  final FilePath path;
  private @Nullable SharedLease first;
  private @Nullable SharedLease last;
  private @Nullable ObjectOpenHashSet<SharedLease> index;
  private int count;

  LeasedPath(FilePath path) {
    this.path = path;
  }

  int count() {
    return count;
  }

  boolean hasGranted() {
    return first != null && !first.revoked;
  }

  SharedLease first() {
    return requireNonNull(first);
  }

  SharedLease last() {
    return requireNonNull(last);
  }

  void forEach(Consumer<SharedLease> action) {
    for (SharedLease lease = first; lease != null; lease = lease.next) {
      action.accept(lease);
    }
  }

  @Nullable SharedLease find(CacheHolder holder) {
    if (index != null) {
      return index.get(new SharedLease(holder, this));
    }
    SharedLease lease = first;
    while (lease != null && !lease.holder.equals(holder)) {
      lease = lease.next;
    }
    return lease;
  }

  SharedLease add(CacheHolder holder) {
    SharedLease lease = new SharedLease(holder, this);
    link(lease, first);
    link(null, lease);
    count++;
    if (index != null) {
      index.add(lease);
    } else if (count > MAX_SEARCHED) {
      index = new ObjectOpenHashSet<>();
      forEach(index::add);
    }
    return lease;
  }

  void revoke(SharedLease lease) {
    lease.revoked = true;
    link(lease.previous, lease.next);
    link(last, lease);
    link(lease, null);
  }

  void drop(SharedLease lease) {
    lease.dropped = true;
    link(lease.previous, lease.next);
    count--;
    if (count < MAX_SEARCHED) {
      index = null;
    } else if (index != null) {
      index.remove(lease);
    }
  }

  /** Makes two leases neighbours. Null stands for an end of the list. */
  private void link(@Nullable SharedLease before, @Nullable SharedLease after) {
    if (before == null) {
      first = after;
    } else {
      before.next = after;
    }
    if (after == null) {
      last = before;
    } else {
      after.previous = before;
    }
  }
}
