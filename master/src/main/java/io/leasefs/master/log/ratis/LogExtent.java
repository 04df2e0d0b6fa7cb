package io.leasefs.master.log.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The entries that a log has on disk.
 *
 * @param segments oldest first
 * @param begins the first index; {@code Long.MAX_VALUE} without segments
 * @param ends the last index, or -1
 * @param covered the index of the newest checkpoint, or -1
 */
record LogExtent(List<Path> segments, long begins, long ends, long covered) {
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-(\\d+))?");

  static LogExtent read(Path folder) throws IOException {
    TreeMap<Long, Path> segments = new TreeMap<>();
    long ends = -1;
    long covered = -1;
    for (Path file : LogDirectory.files(folder)) {
      String name = String.valueOf(file.getFileName());
      Matcher segment = SEGMENT.matcher(name);
      Matcher checkpoint = CheckpointStore.NAME.matcher(name);
      if (segment.matches()) {
        segments.put(Long.parseLong(segment.group(1)), file);
        ends = Math.max(ends, lastEntry(file, segment));
      } else if (checkpoint.matches()) {
        covered = Math.max(covered, Long.parseLong(checkpoint.group(2)));
      }
    }
    long begins = segments.isEmpty() ? Long.MAX_VALUE : segments.firstKey();
    return new LogExtent(List.copyOf(segments.values()), begins, ends, covered);
  }

  boolean endsBeforeCheckpoint() {
    return !segments.isEmpty() && ends < covered;
  }

  /** Whether it has every entry after this index, up to the newest checkpoint. */
  boolean continuesFrom(long index) {
    return begins <= index + 1 && ends >= covered;
  }

  /** A corrupt segment is assumed to be long enough; it is rejected later as corrupt. */
  private static long lastEntry(Path segment, Matcher name) throws IOException {
    if (name.group(2) != null) {
      return Long.parseLong(name.group(2));
    }
    OptionalInt entries = TornTail.entries(Files.readAllBytes(segment));
    return entries.isEmpty()
        ? Long.MAX_VALUE
        : Long.parseLong(name.group(1)) + entries.getAsInt() - 1;
  }
}
