package io.leasefs.master.state.reads;

import com.google.common.base.CharMatcher;
import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Comparators;
import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.trash.KeptEntries;
import io.leasefs.master.state.trash.KeptEntries.Position;
import io.leasefs.master.state.trash.Trash;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the old versions and markers with a key prefix that a caller may see, in the order
 * of a listing. It also stops when the page's work is used up.
 */
final class VisibleEntries extends AbstractIterator<VisibleEntries.Item> {
  /** One step of a listing. */
  sealed interface Item {
    Position position();
  }

  /** Stands for all keys that have this path up to and including the delimiter. */
  record CommonPrefix(String path) implements Item {
    @Override
    public Position position() {
      return Position.before(path);
    }
  }

  /** Precedes the entries of a key. It is the place of the key's live file or implied marker. */
  record Head(FilePath key) implements Item {
    @Override
    public Position position() {
      return new Position(key.text(), KeyVersionCursor.HEAD);
    }
  }

  /** An old version or a delete marker. */
  record Old(Trash.Entry entry) implements Item {
    @Override
    public Position position() {
      return Position.of(entry);
    }
  }

  private static final int VISIT_WORK = 50;

  private final KeptEntries kept;
  private final FileAccess access;
  private final PageWork work;
  private final String prefix;
  private final String delimiter;

  /** No entry up to this position has anything left to return. */
  private Position finished;

  private Position lastReturned;
  private long lastHidden;
  private boolean reachedEnd;

  VisibleEntries(
      KeptEntries kept, FileAccess access, PageWork work, Query query, KeyVersionCursor start) {
    this.kept = kept;
    this.access = access;
    this.work = work;
    prefix = query.path() + "/" + query.keyPrefix();
    delimiter = query.delimiter();
    lastReturned = start.shown();
    lastHidden = start.lastHidden();
    finished = Comparators.max(lastReturned, Position.before(prefix));
    Trash.Entry hidden = kept.withOrdinal(lastHidden);
    if (hidden != null) {
      finished = Comparators.max(finished, Position.of(hidden));
    }
  }

  /** Whether the iteration has ended because no entry with the prefix is left. */
  boolean reachedEnd() {
    return reachedEnd;
  }

  /** See {@link KeyVersionCursor#lastHidden}. */
  long lastHidden() {
    return lastHidden;
  }

  @Override
  protected @Nullable Item computeNext() {
    for (Trash.Entry entry = nextEntry(); entry != null; entry = nextEntry()) {
      Optional<String> common = commonPrefixOf(entry);
      if (common.isPresent() && lastReturned.path().startsWith(common.get())) {
        finished = Position.afterAll(common.get());
      } else if (isVisible(entry, common)) {
        Item item = common.isPresent() ? new CommonPrefix(common.get()) : headOrEntry(entry);
        lastReturned = item.position();
        return item;
      } else {
        finished = Position.of(entry);
        lastHidden = entry.ordinal();
      }
    }
    return endOfData();
  }

  /** The first entry that is not finished; null at the end of the listing or of the page's work. */
  private Trash.@Nullable Entry nextEntry() {
    Trash.Entry entry = kept.after(finished);
    if (entry == null || !entry.path().text().startsWith(prefix)) {
      reachedEnd = true;
      return null;
    }
    if (work.isUsedUp()) {
      return null;
    }
    work.add(VISIT_WORK + entry.path().text().length());
    return entry;
  }

  private Optional<String> commonPrefixOf(Trash.Entry entry) {
    String path = entry.path().text();
    int at = delimiter.isEmpty() ? -1 : path.indexOf(delimiter, prefix.length());
    return at < 0 ? Optional.empty() : Optional.of(path.substring(0, at + delimiter.length()));
  }

  /** The caller must also be able to list each directory in which the reply would name an entry. */
  private boolean isVisible(Trash.Entry entry, Optional<String> common) {
    int lastDepth =
        common
            .map(path -> directoryDepth(path.substring(0, path.length() - 1)))
            .orElse(Integer.MAX_VALUE);
    return access.maySee(entry) && access.mayListAbove(entry, directoryDepth(prefix), lastDepth);
  }

  /** The depth of the directory that has the last name of a path. The root has depth 0. */
  private static int directoryDepth(String path) {
    return CharMatcher.is('/').countIn(path) - 1;
  }

  /** A key's first visible entry is visited twice: for the head of the key, and for itself. */
  private Item headOrEntry(Trash.Entry entry) {
    Head head = new Head(entry.path());
    if (lastReturned.compareTo(head.position()) < 0) {
      return head;
    }
    finished = Position.of(entry);
    return new Old(entry);
  }
}
