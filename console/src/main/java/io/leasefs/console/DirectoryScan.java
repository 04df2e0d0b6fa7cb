package io.leasefs.console;

import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Filters and sorts a directory, which the master lists only by name. One page reads a bounded
 * number of entries.
 *
 * @param list returns up to a number of entries after a name
 * @param filter text that a name must contain, in any case
 */
record DirectoryScan(BiFunction<String, Integer, List<FileStatus>> list, String filter) {
  static final int PAGE = 50;
  static final int MAX_SCANNED = 100_000;
  static final int MAX_SORTED = 1_000;
  private static final int BATCH = 2_000;

  /**
   * @param next the cursor of the following page, if there may be one
   * @param partial whether the search stopped at {@link #MAX_SCANNED} entries
   */
  record Result(List<FileStatus> entries, Optional<String> next, boolean partial) {}

  /** The page after a name. */
  Result byName(String after) {
    List<FileStatus> found = new ArrayList<>();
    Optional<String> stopped =
        scan(
            after,
            filter.isEmpty() ? PAGE + 1 : BATCH,
            file -> found.add(file) && found.size() <= PAGE);
    return found.size() > PAGE
        ? new Result(
            found.subList(0, PAGE), Optional.of(name(found.get(PAGE - 1))), /* partial= */ false)
        : new Result(found, stopped, stopped.isPresent());
  }

  /** The page from an offset, by descending key and then by name. */
  Result byKey(ToLongFunction<FileStatus> key, int offset) {
    record Keyed(long key, FileStatus file) {}
    Comparator<Keyed> order =
        Comparator.comparingLong(Keyed::key).reversed().thenComparing(one -> name(one.file()));
    int end = offset + PAGE;
    PriorityQueue<Keyed> best = new PriorityQueue<>(order.reversed());
    Optional<String> stopped =
        scan(
            "",
            BATCH,
            file -> {
              best.add(new Keyed(key.applyAsLong(file), file));
              if (best.size() > end + 1) {
                best.remove();
              }
              return true;
            });
    boolean more = best.size() > end;
    return new Result(
        best.stream().sorted(order).skip(offset).limit(PAGE).map(Keyed::file).toList(),
        more && end < MAX_SORTED ? Optional.of(Integer.toString(end)) : Optional.empty(),
        stopped.isPresent() || (more && end >= MAX_SORTED));
  }

  static boolean matches(String text, String filter) {
    return text.toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT));
  }

  /** Visits matches until the visitor refuses. Returns the last name read if the bound ended it. */
  private Optional<String> scan(String after, int batch, Predicate<FileStatus> visitor) {
    String last = after;
    for (int scanned = 0; scanned < MAX_SCANNED; scanned += batch) {
      List<FileStatus> entries = list.apply(last, batch);
      for (FileStatus entry : entries) {
        last = name(entry);
        if (matches(last, filter) && !visitor.test(entry)) {
          return Optional.empty();
        }
      }
      if (entries.size() < batch) {
        return Optional.empty();
      }
    }
    return list.apply(last, 1).isEmpty() ? Optional.empty() : Optional.of(last);
  }

  private static String name(FileStatus file) {
    return file.path().name();
  }
}
