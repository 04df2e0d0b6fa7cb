package io.leasefs.client.meta;

import io.leasefs.common.api.Caching;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a listing should replace the single lookups of one directory's entries. A small
 * directory is listed whole. A large one is listed a page ahead of a program that looks up its
 * entries in order, as {@code ls -l} does on a mount. Guarded by its session.
 */
final class SiblingLookups {
  /** The entries to list. */
  record Page(String after, int limit) {}

  private static final Page WHOLE = new Page("", Caching.Listing.MAX_ENTRIES);

  /** One more lookup must precede a whole listing for each so many entries. */
  private static final int ENTRIES_PER_LOOKUP = 64;

  /** Lookups in a random order almost never have so many ascending names in a row. */
  private static final int MIN_ASCENDING = 16;

  /** A program that skips this many entries gains too little from a page. */
  private static final int MAX_GAP = 4;

  private static final int FIRST_PAGE_ENTRIES = 32;
  private static final int PAGE_GROWTH = 4;

  private int lookups;
  private int ascending;
  private int pageEntries = FIRST_PAGE_ENTRIES;

  /** The last name that was fetched, on its own or in a page. */
  private String lastName = "";

  /** Counts an entry that was fetched on its own. */
  void count(String name) {
    if (!name.equals(lastName)) {
      lookups++;
      ascending = name.compareTo(lastName) > 0 ? ascending + 1 : 0;
      pageEntries = FIRST_PAGE_ENTRIES;
      lastName = name;
    }
  }

  /**
   * Returns what to list instead of looking up this name, if anything, and then counts anew.
   *
   * @param capacity the number of paths that the cache keeps
   */
  Optional<Page> claim(FileStatus directory, String name, int capacity) {
    if (directory.chunkCount() <= Math.min(WHOLE.limit(), capacity / 2)) {
      if (lookups < 2 + directory.chunkCount() / ENTRIES_PER_LOOKUP) {
        return Optional.empty();
      }
      lookups = 0;
      return Optional.of(WHOLE);
    }
    if (ascending < MIN_ASCENDING || name.compareTo(lastName) <= 0) {
      return Optional.empty();
    }
    ascending = 0;
    return Optional.of(new Page(lastName, Math.max(1, Math.min(pageEntries, capacity / 4))));
  }

  /** Prepares the next page, unless this one shows that the program skips entries. */
  void listed(String name, List<FileStatus> page) {
    if (page.stream().limit(MAX_GAP).anyMatch(entry -> entry.path().name().equals(name))) {
      ascending = MIN_ASCENDING;
      pageEntries = Math.min(WHOLE.limit(), PAGE_GROWTH * pageEntries);
      lastName = page.get(page.size() - 1).path().name();
    }
  }
}
