package io.leasefs.master.state.reads;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.NameOrder;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over one directory in S3's order, in which a subdirectory sorts as its name and a slash.
 *
 * <p>A directory stores {@code a, a.b, a0}; if {@code a} is a directory, S3 lists {@code a.b, a/,
 * a0}. So a subdirectory is held back until the names pass its key. Each held name is a prefix of
 * the next, which makes them a short stack. For the same reason an iteration can start anywhere
 * after a few lookups, whatever the size of the directory.
 */
final class KeyOrderEntries {
  /** No name is this long, so a text with this ending sorts after all keys that begin with it. */
  static final String LAST =
      Character.toString(Character.MAX_CODE_POINT).repeat(FilePath.MAX_NAME_BYTES / 4 + 1);

  private final String key;
  private final Inode.Directory directory;
  private final PageWork work;
  private final Deque<Inode> held = new ArrayDeque<>();
  private PeekingIterator<Inode> rest;

  /** Starts at the first entry that has, or may contain, a key that is not before {@code from}. */
  KeyOrderEntries(String key, Inode.Directory directory, String from, PageWork work) {
    this.key = key;
    this.directory = directory;
    this.work = work;
    String start = "";
    if (from.startsWith(key)) {
      int end = Math.min(from.length(), key.length() + 2 * FilePath.MAX_NAME_BYTES);
      int slash = from.indexOf('/', key.length(), end);
      start = from.substring(key.length(), slash < 0 ? end : slash + 1);
    }
    for (int end = 1; end < start.length(); end++) {
      if (start.charAt(end) <= '/'
          && Inode.listedChild(directory, start.substring(0, end)) instanceof Inode.Directory one
          && !one.nameText().startsWith(FilePath.S3_STAGING_PREFIX)) {
        held.push(one);
      }
    }
    rest = namesFrom(start);
  }

  /** The directory's key, which is empty for a bucket. */
  String key() {
    return key;
  }

  String keyOf(Inode entry) {
    return key + sortName(entry);
  }

  /** A new iteration over the same directory. */
  KeyOrderEntries from(String from) {
    return new KeyOrderEntries(key, directory, from, work);
  }

  /** Leaves out snapshots, unfinished puts and the staging entries of gateways. */
  @Nullable Inode next() {
    while (rest.hasNext()) {
      String name = rest.peek().nameText();
      if (!held.isEmpty() && NameOrder.compare(sortName(held.getFirst()), name) < 0) {
        break;
      }
      work.add(PageWork.ITEM);
      Inode entry = rest.next();
      if (name.startsWith(FilePath.HIDDEN_PREFIX)) {
        rest = namesFrom(FilePath.HIDDEN_PREFIX + LAST);
      } else if (name.startsWith(FilePath.S3_STAGING_PREFIX)) {
        rest = namesFrom(FilePath.S3_STAGING_PREFIX + LAST);
      } else if (!(entry instanceof Inode.Directory)) {
        return entry;
      } else if (entry.isListed()) {
        held.push(entry);
      }
    }
    return held.poll();
  }

  private PeekingIterator<Inode> namesFrom(String name) {
    return Iterators.peekingIterator(directory.children.from(Names.bytes(name)));
  }

  private static String sortName(Inode entry) {
    return entry instanceof Inode.Directory ? entry.nameText() + "/" : entry.nameText();
  }
}
