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
 * names, ids and types. Immutable.
 */
final class CachedListing {
  static final CachedListing NONE = new CachedListing(List.of(), false);

  private final List<FileStatus> entries;
  private final boolean complete;
  private final Map<String, Integer> positions = new HashMap<>();

  private CachedListing(List<FileStatus> entries, boolean complete) {
    this.entries = entries;
    this.complete = complete;
    entries.forEach(entry -> positions.put(entry.path().name(), positions.size()));
  }

  /** Adds the page that follows a name, if that leaves no gap and makes the listing no shorter. */
  CachedListing with(String after, List<FileStatus> page, boolean last) {
    int from = positionAfter(after);
    if (complete || from < 0 || from + page.size() < entries.size()) {
      return this;
    }
    List<FileStatus> all = new ArrayList<>(entries.subList(0, from));
    all.addAll(page);
    return new CachedListing(List.copyOf(all), last);
  }

  /** The entries that follow a name, up to a limit; null unless all of them are known. */
  @Nullable List<FileStatus> page(String after, int limit) {
    int from = positionAfter(after);
    return from >= 0 && (complete || limit <= entries.size() - from) ? known(after, limit) : null;
  }

  /** Those of the entries that follow a name, up to a limit, that are known. */
  List<FileStatus> known(String after, int limit) {
    int from = positionAfter(after);
    return from < 0
        ? List.of()
        : entries.subList(from, from + Math.min(limit, entries.size() - from));
  }

  /** The position of the entry that follows a name; -1 if the name is not listed. */
  private int positionAfter(String name) {
    return name.isEmpty() ? 0 : positions.getOrDefault(name, -2) + 1;
  }

  /** Whether the name is known not to exist. Listings omit snapshots and unfinished puts. */
  boolean lacks(String name) {
    return complete
        && !positions.containsKey(name)
        && !name.equals(SnapshotApi.DIRECTORY_NAME)
        && !name.startsWith(FilePath.HIDDEN_PREFIX);
  }

  List<FileStatus> entries() {
    return entries;
  }
}
