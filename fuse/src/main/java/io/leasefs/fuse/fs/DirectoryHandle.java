package io.leasefs.fuse.fs;

import static io.leasefs.fuse.fs.DirectoryOffsets.AFTER_DOT;
import static io.leasefs.fuse.fs.DirectoryOffsets.AFTER_DOTS;

import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One opening of a directory, which fetches its entries in pages.
 *
 * <p>An ordinary listing continues at an offset of the last reply. For any other offset, the name
 * comes from {@link DirectoryOffsets}, or else from a search of the directory. If that name has
 * been both forgotten and removed, the listing starts again, which repeats entries but skips none.
 */
final class DirectoryHandle {
  /** What a listing shows of a file. */
  record Entry(String name, long inode, int type) {}

  /** Returns the entries whose names follow a name, up to a limit. */
  interface Listing {
    List<Entry> after(String name, int limit);
  }

  private static final class Page {
    final List<Entry> entries;
    @Nullable Page next;

    Page(List<Entry> entries) {
      this.entries = entries;
    }
  }

  private record Position(Page page, int index) {}

  private final Listing listing;
  private final long inode;
  private final LongSupplier parent;
  private final int pageEntries;
  private final DirectoryOffsets offsets;

  /** The kernel may use any part of a reply, including none of it. */
  private final Map<Long, Position> lastReply = new HashMap<>();

  DirectoryHandle(
      Listing listing, long inode, LongSupplier parent, int pageEntries, DirectoryOffsets offsets) {
    this.listing = listing;
    this.inode = inode;
    this.parent = parent;
    this.pageEntries = pageEntries;
    this.offsets = offsets;
  }

  synchronized void read(long offset, Operations.Entries target) {
    if (offset == 0) {
      lastReply.clear();
    }
    if (offset == 0 && !target.add(".", inode, Stat.DIRECTORY, AFTER_DOT)) {
      return;
    }
    if (offset <= AFTER_DOT && !target.add("..", parent.getAsLong(), Stat.DIRECTORY, AFTER_DOTS)) {
      return;
    }
    readEntries(Math.max(offset, AFTER_DOTS), target);
  }

  private void readEntries(long offset, Operations.Entries target) {
    Position start = lastReply.computeIfAbsent(offset, this::seek);
    lastReply.clear();
    lastReply.put(offset, start);
    int index = start.index();
    for (Page page = start.page(); page != null; page = following(page), index = 0) {
      for (; index < page.entries.size(); index++) {
        Entry entry = page.entries.get(index);
        long next = DirectoryOffsets.after(entry.name());
        if (!target.add(entry.name(), entry.inode(), entry.type(), next)) {
          return;
        }
        lastReply.put(next, new Position(page, index + 1));
        offsets.remember(next, entry.name());
      }
    }
  }

  private Position seek(long offset) {
    String after =
        offset == AFTER_DOTS ? "" : offsets.nameBefore(offset).orElseGet(() -> search(offset));
    return new Position(fetch(after), 0);
  }

  /** Returns the name that this offset follows, or the empty string if there is none. */
  private String search(long offset) {
    for (Page page = fetch(""); page != null; page = following(page)) {
      for (Entry entry : page.entries) {
        if (DirectoryOffsets.after(entry.name()) == offset) {
          return entry.name();
        }
      }
    }
    return "";
  }

  private @Nullable Page following(Page page) {
    if (page.next == null && page.entries.size() == pageEntries) {
      page.next = fetch(page.entries.getLast().name());
    }
    return page.next;
  }

  private Page fetch(String after) {
    return new Page(listing.after(after, pageEntries));
  }
}
