package io.leasefs.master.state.snapshot;

import io.leasefs.master.state.inode.Children;
import io.leasefs.master.state.inode.Inode;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A cursor over the names that either of two directories lists, in order. */
final class MergedEntries {
  private final Children first;
  private final Children second;
  private @Nullable Inode nextBefore;
  private @Nullable Inode nextAfter;
  private @Nullable Inode before;
  private @Nullable Inode after;

  MergedEntries(Children first, Children second, byte[] afterName) {
    this.first = first;
    this.second = second;
    nextBefore = first.nextListed(afterName);
    nextAfter = second.nextListed(afterName);
  }

  /** Moves to the next name; false if there is none. */
  boolean next() {
    int order =
        nextBefore == null || nextAfter == null
            ? 0
            : Arrays.compareUnsigned(nextBefore.name, nextAfter.name);
    before = order <= 0 ? nextBefore : null;
    after = order >= 0 ? nextAfter : null;
    if (before != null) {
      nextBefore = first.nextListed(before.name);
    }
    if (after != null) {
      nextAfter = second.nextListed(after.name);
    }
    return before != null || after != null;
  }

  String name() {
    return Objects.requireNonNull(before != null ? before : after).nameText();
  }

  /** The entry of the first directory with this name, if any. */
  @Nullable Inode before() {
    return before;
  }

  /** The entry of the second directory with this name, if any. */
  @Nullable Inode after() {
    return after;
  }
}
