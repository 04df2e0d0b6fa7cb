package io.leasefs.client.meta;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The first entries of a leased directory, or all of them. The directory's lease covers only their
 * names, ids and types. Thread-safe.
 */
final class CachedListing {
  /** Nothing is ever added to it. */
  static final CachedListing NONE = new CachedListing();

  private final List<FileStatus> entries = new ArrayList<>();
  private final Map<String, Integer> positions = new HashMap<>();
  private boolean complete;

  /**
   * Adds what is new in the page that follows a name, if that leaves no gap and fits in the room.
   * Returns the number of added entries.
   */
  synchronized int add(String after, List<FileStatus> page, boolean last, int room) {
    int from = positionAfter(after);
    int added = from + page.size() - entries.size();
    if (complete || from < 0 || added < 0 || added > room) {
      return 0;
    }
    for (FileStatus entry : page.subList(page.size() - added, page.size())) {
      positions.put(entry.path().name(), entries.size());
      entries.add(entry);
    }
    complete = last;
    return added;
  }

  /** The entries that follow a name, up to a limit; null unless all of them are known. */
  synchronized @Nullable List<FileStatus> page(String after, int limit) {
    int from = positionAfter(after);
    return from >= 0 && (complete || limit <= entries.size() - from) ? known(after, limit) : null;
  }

  /** Those of the entries that follow a name, up to a limit, that are known. */
  synchronized List<FileStatus> known(String after, int limit) {
    int from = positionAfter(after);
    return from < 0
        ? List.of()
        : List.copyOf(entries.subList(from, from + Math.min(limit, entries.size() - from)));
  }

  /** The position of the entry that follows a name; -1 if the name is not listed. */
  private int positionAfter(String name) {
    return name.isEmpty() ? 0 : positions.getOrDefault(name, -2) + 1;
  }

  /** Whether the name is known not to exist. Listings omit snapshots and unfinished puts. */
  synchronized boolean lacks(String name) {
    return complete
        && !positions.containsKey(name)
        && !name.equals(SnapshotApi.DIRECTORY_NAME)
        && !name.startsWith(FilePath.HIDDEN_PREFIX);
  }

  synchronized int size() {
    return entries.size();
  }
}
