package io.leasefs.client.lookup;

import com.google.common.collect.AbstractIterator;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Walks trees depth first, and starts the listings of the next directories before their turn. */
public final class TreeWalk extends AbstractIterator<FileStatus> {
  /** A level stops reading ahead when it holds or has asked for this many entries. */
  private static final int AHEAD_ENTRIES = 2_048;

  /** A listing counts as this many entries more than it has, so a level starts at most 32. */
  private static final int LISTING_ENTRIES = 64;

  private record Coming(FileStatus entry, @Nullable Iterator<FileStatus> contents) {
    long entries() {
      return contents == null ? 1 : (long) LISTING_ENTRIES + entry.chunkCount();
    }
  }

  private static final class Level {
    final Iterator<FileStatus> rest;
    final Deque<Coming> coming = new ArrayDeque<>();
    long entries;

    Level(Iterator<FileStatus> rest) {
      this.rest = rest;
    }
  }

  private final int maxDepth;
  private final Function<FileStatus, Iterator<FileStatus>> list;
  private final Deque<Level> levels = new ArrayDeque<>();
  private @Nullable Iterator<FileStatus> below;

  /**
   * Walks the tops, which have depth 0, and everything down to {@code maxDepth}.
   *
   * @param list starts a listing without waiting for it, as {@link Lookups#startListing} does
   */
  public TreeWalk(
      Iterator<FileStatus> tops, int maxDepth, Function<FileStatus, Iterator<FileStatus>> list) {
    this.below = tops;
    this.maxDepth = maxDepth;
    this.list = list;
  }

  /** The depth of the entry that {@link #hasNext} or {@link #next} has found last. */
  public int depth() {
    return levels.size() - 1;
  }

  /** Whether that entry is the last of its directory. */
  public boolean isLast() {
    return levels.element().coming.isEmpty();
  }

  /** Leaves out what is below that entry. */
  public void prune() {
    below = null;
  }

  @Override
  protected @Nullable FileStatus computeNext() {
    if (below != null) {
      levels.push(new Level(below));
    }
    for (; !levels.isEmpty(); levels.pop()) {
      Level level = levels.element();
      while ((level.coming.size() < 2 || level.entries < AHEAD_ENTRIES) && level.rest.hasNext()) {
        FileStatus entry = level.rest.next();
        boolean descends = entry.folder() && depth() < maxDepth;
        level.coming.add(new Coming(entry, descends ? list.apply(entry) : null));
        level.entries += level.coming.getLast().entries();
      }
      Coming next = level.coming.poll();
      if (next != null) {
        level.entries -= next.entries();
        below = next.contents;
        return next.entry;
      }
    }
    return endOfData();
  }
}
