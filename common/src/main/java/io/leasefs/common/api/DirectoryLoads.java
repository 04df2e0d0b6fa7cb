package io.leasefs.common.api;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/**
 * Bounds a table of loads by directory. A directory that gets no row of its own counts towards an
 * ancestor, so the rows always add up to the total.
 */
@Internal
public final class DirectoryLoads {
  public static final int MAX_CHARS = 256;
  private static final int MAX_DEPTH = 16;

  private DirectoryLoads() {}

  /**
   * Returns the length of the prefix of a path that names the directory under which its work is
   * counted, which is 0 for the root. That leaves out long paths, hidden names and paths by id.
   * Allocates nothing.
   */
  public static int prefixLength(String path, boolean isDirectory) {
    int end = 0;
    for (int depth = 0; depth < MAX_DEPTH && end + 1 < path.length(); depth++) {
      int slash = path.indexOf('/', end + 1);
      int next = slash < 0 && isDirectory ? path.length() : slash;
      if (next < 0 || next > MAX_CHARS || path.startsWith(FilePath.HIDDEN_PREFIX, end + 1)) {
        break;
      }
      end = next;
    }
    return end;
  }

  /** Returns the directory under which work in this one is counted. Accepts any text. */
  public static FilePath parse(String directory) {
    int end = prefixLength(directory, true);
    try {
      return end == 0 ? FilePath.ROOT : FilePath.parse(directory.substring(0, end));
    } catch (LeaseFsException invalid) {
      return FilePath.ROOT;
    }
  }

  /**
   * Adds the smallest directories to their parents until at most {@code limit} remain. A thousand
   * small directories of one tree thus become one row for that tree.
   *
   * @param size must be additive
   */
  public static Map<FilePath, Load> fold(
      Map<FilePath, Load> loads, int limit, ToDoubleFunction<Load> size) {
    double total = loads.values().stream().mapToDouble(size).sum();
    Map<FilePath, Load> rows = loads;
    double threshold = Math.max(Double.MIN_NORMAL, total / limit / 8);
    for (; rows.size() > limit; threshold *= 2) {
      NavigableMap<FilePath, Load> left = new TreeMap<>(rows);
      rows = new TreeMap<>();
      // A directory sorts before everything in it, so it is decided after its descendants.
      for (var row = left.pollLastEntry(); row != null; row = left.pollLastEntry()) {
        if (row.getKey().isRoot() || size.applyAsDouble(row.getValue()) >= threshold) {
          rows.put(row.getKey(), row.getValue());
        } else {
          left.merge(row.getKey().parent(), row.getValue(), Load::plus);
        }
      }
    }
    return rows;
  }
}
