package io.leasefs.client.meta;

import io.leasefs.common.api.Caching;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a listing should replace the single lookups of one directory's entries. After enough
 * lookups, a directory that fits the cache is listed whole, one page for each further lookup. A
 * large directory is also listed a page ahead of a program that looks up its entries in order, as
 * {@code ls -l} does on a mount. Guarded by its session.
 */
final class SiblingLookups {
  /**
   * The entries to list.
   *
   * @param ofWhole whether the following pages are wanted too
   */
  record Page(String after, int limit, boolean ofWhole) {}

  private static final int MAX_ENTRIES = Caching.Listing.MAX_ENTRIES;

  /** One more lookup must precede a whole listing for each so many entries. */
  private static final int ENTRIES_PER_LOOKUP = 64;

  /** Lookups in a random order almost never have so many ascending names in a row. */
  private static final int MIN_ASCENDING = 16;

  /** A program that skips this many entries gains too little from a page. */
  private static final int MAX_GAP = 4;

  private static final int FIRST_PAGE_ENTRIES = 32;
  private static final int PAGE_GROWTH = 4;

  private int lookups;
  private int missing;

  /** Where a whole listing continues; empty if there is none, or a page is being fetched. */
  private Optional<String> wholeAfter = Optional.empty();

  private int ascending;
  private int pageEntries = FIRST_PAGE_ENTRIES;

  /** The last name that was fetched, on its own or in a page. */
  private String lastName = "";

  /** Whether caching all entries of a directory leaves room for some other paths. */
  static boolean fits(FileStatus directory, int capacity) {
    return directory.chunkCount() <= capacity * 7L / 8;
  }

  /** Counts a name that was looked up on its own. */
  void count(String name, boolean exists) {
    if (!exists) {
      missing++;
    } else if (!name.equals(lastName)) {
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
  Optional<Page> claim(FileStatus directory, String name, CachedListing known, int capacity) {
    int enough = 2 + directory.chunkCount() / ENTRIES_PER_LOOKUP;
    boolean mayStart = wholeAfter.isEmpty() && fits(directory, capacity);
    if (mayStart && missing >= enough) {
      missing = 0;
      wholeAfter = known.continuesAfter();
    } else if (mayStart && lookups >= enough) {
      lookups = 0;
      wholeAfter = Optional.of("");
    }
    if (wholeAfter.isPresent()) {
      Page page = new Page(wholeAfter.get(), MAX_ENTRIES, /* ofWhole= */ true);
      wholeAfter = Optional.empty();
      return Optional.of(page);
    }
    boolean small = directory.chunkCount() <= MAX_ENTRIES && fits(directory, capacity);
    if (small || ascending < MIN_ASCENDING || name.compareTo(lastName) <= 0) {
      return Optional.empty();
    }
    ascending = 0;
    int limit = Math.max(1, Math.min(pageEntries, capacity / 4));
    return Optional.of(new Page(lastName, limit, /* ofWhole= */ false));
  }

  /** Prepares the next page, unless this one shows that the program skips entries. */
  void listed(String name, Page asked, List<FileStatus> page) {
    if (asked.ofWhole() && page.size() == asked.limit()) {
      wholeAfter = Optional.of(page.get(page.size() - 1).path().name());
    } else if (page.stream().limit(MAX_GAP).anyMatch(entry -> entry.path().name().equals(name))) {
      ascending = MIN_ASCENDING;
      pageEntries = Math.min(MAX_ENTRIES, PAGE_GROWTH * pageEntries);
      lastName = page.get(page.size() - 1).path().name();
    }
  }
}
