package io.leasefs.fuse.fs;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One opening of a directory. An offset names a position in a page that this handle has fetched, so
 * it keeps its meaning when entries are added or removed.
 *
 * <p>Only the newest pages keep their entries. An older one is fetched again, and if it has changed
 * the listing continues at its start, which may repeat entries but skips none.
 */
final class DirectoryHandle {
  /** The offset of the first entry after "." and "..". */
  private static final int FIRST = 2;

  /** What a listing shows of a file. */
  record Entry(String name, long inode, int type) {}

  /** Returns the entries whose names follow a name, up to a limit. */
  interface Listing {
    List<Entry> after(String name, int limit);
  }

  private static final class Page {
    final int number;
    final String after;
    final int namesHash;

    /** The name after which the next page starts; null if this is the last. */
    final @Nullable String last;

    @Nullable List<Entry> entries;
    @Nullable Page next;

    Page(int number, String after, List<Entry> entries, boolean full) {
      this.number = number;
      this.after = after;
      this.namesHash = hashOf(entries);
      this.last = full ? entries.getLast().name() : null;
    }
  }

  private final Listing listing;
  private final long inode;
  private final LongSupplier parent;
  private final int pageEntries;
  private final int keptPages;
  private final List<Page> pages = new ArrayList<>();
  private final ArrayDeque<Page> kept = new ArrayDeque<>();

  DirectoryHandle(
      Listing listing, long inode, LongSupplier parent, int pageEntries, int keptPages) {
    this.listing = listing;
    this.inode = inode;
    this.parent = parent;
    this.pageEntries = pageEntries;
    this.keptPages = keptPages;
  }

  synchronized void read(long offset, Operations.Entries target) {
    if (offset == 0) {
      pages.clear();
      kept.clear();
    }
    if (offset == 0 && !target.add(".", inode, Stat.DIRECTORY, 1)) {
      return;
    }
    if (offset <= 1 && !target.add("..", parent.getAsLong(), Stat.DIRECTORY, FIRST)) {
      return;
    }
    long position = Math.max(offset, FIRST) - FIRST;
    int index = (int) (position % stride());
    for (Page page = pageAt(position / stride()); page != null; page = following(page), index = 0) {
      List<Entry> entries = page.entries;
      if (entries == null) {
        entries = listing.after(page.after, pageEntries);
        if (hashOf(entries) == page.namesHash) {
          keep(page, entries);
        } else {
          page = add(page.after, entries);
          index = 0;
        }
      }
      for (; index < entries.size(); index++) {
        Entry entry = entries.get(index);
        long next = FIRST + page.number * stride() + index + 1;
        if (!target.add(entry.name(), entry.inode(), entry.type(), next)) {
          return;
        }
      }
    }
  }

  /** A page also has a position after its last entry. */
  private long stride() {
    return pageEntries + 1L;
  }

  /** An offset from before a rewind, or from another handle, is found by counting pages. */
  private @Nullable Page pageAt(long number) {
    if (number < pages.size()) {
      return pages.get((int) number);
    }
    Page page = pages.isEmpty() ? add("", listing.after("", pageEntries)) : pages.getLast();
    while (page != null && page.number < number) {
      page = following(page);
    }
    return page;
  }

  private @Nullable Page following(Page page) {
    if (page.next == null && page.last != null) {
      page.next = add(page.last, listing.after(page.last, pageEntries));
    }
    return page.next;
  }

  private Page add(String after, List<Entry> entries) {
    Page page = new Page(pages.size(), after, entries, entries.size() == pageEntries);
    pages.add(page);
    keep(page, entries);
    return page;
  }

  private void keep(Page page, List<Entry> entries) {
    page.entries = entries;
    kept.add(page);
    if (kept.size() > keptPages) {
      kept.remove().entries = null;
    }
  }

  private static int hashOf(List<Entry> entries) {
    Hasher hasher = Hashing.murmur3_32_fixed().newHasher();
    entries.forEach(entry -> hasher.putUnencodedChars(entry.name()).putChar('/'));
    return hasher.hash().asInt();
  }
}
