package io.leasefs.chunkserver.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableMap;
import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.DiskId;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The disks that were out of service while their server registered. Such a disk has an old
 * incarnation, like an old image. This list tells the two apart, so that the disk keeps its open
 * replicas when it returns. Each disk in service has a copy in its file {@value #FILE}.
 *
 * <pre>
 * incarnation 9 revision 1
 * 6f1d0c2b7a5e4d3c9b8a7f6e5d4c3b2a 7
 * </pre>
 *
 * @param incarnation the server's incarnation when it wrote the list
 * @param revision orders the lists of one incarnation
 * @param lowest for each disk, the lowest incarnation that it can have if it is not an old image
 */
record AbsentDisks(long incarnation, long revision, ImmutableMap<DiskId, Long> lowest) {
  static final String FILE = "absent";
  static final AbsentDisks NONE = new AbsentDisks(0, 0, ImmutableMap.of());

  /** No disk has this incarnation, so a disk that needs it counts as an old image. */
  private static final long UNREACHABLE = 999_999_999_999_999_999L;

  private static final int MAX_BYTES = 1 << 20;
  private static final Pattern HEADER =
      Pattern.compile("incarnation (\\d{1,18}) revision (\\d{1,18})\n");
  private static final Pattern LINE = Pattern.compile("(?m)^([0-9a-f]{1,64}) (\\d{1,18})\n");

  /**
   * Chooses among the copies. A list expires with the next confirmed registration, because a
   * release that does not know the list may have used the disks since.
   */
  static AbsentDisks newest(Collection<AbsentDisks> copies, long confirmed) {
    return copies.stream()
        .filter(copy -> copy.incarnation >= confirmed)
        .max(
            Comparator.comparingLong(AbsentDisks::incarnation)
                .thenComparingLong(AbsentDisks::revision))
        .orElse(NONE);
  }

  /** A missing or corrupt copy lists no disk. */
  static AbsentDisks read(Disk disk) throws IOException {
    if (!disk.exists(FILE)) {
      return NONE;
    }
    String text = WholeFile.readText(disk, FILE, MAX_BYTES);
    Matcher header = HEADER.matcher(text);
    if (!header.lookingAt()) {
      return NONE;
    }
    var lowest = ImmutableMap.<DiskId, Long>builder();
    LINE.matcher(text)
        .results()
        .forEach(line -> lowest.put(new DiskId(line.group(1)), Long.parseLong(line.group(2))));
    return new AbsentDisks(
        Long.parseLong(header.group(1)),
        Long.parseLong(header.group(2)),
        lowest.buildKeepingLast());
  }

  /** A disk that is not listed has seen the registration {@code confirmed}. */
  long lowestOf(DiskId disk, long confirmed) {
    return lowest.getOrDefault(disk, confirmed);
  }

  /** The list of exactly these disks. One that is listed already keeps its incarnation. */
  AbsentDisks of(Collection<DiskId> disks, long number, long confirmed) {
    var next = ImmutableMap.<DiskId, Long>builder();
    disks.forEach(disk -> next.put(disk, lowestOf(disk, confirmed)));
    return new AbsentDisks(number, revision + 1, next.buildOrThrow());
  }

  /** The same disks, each of which counts as an old image. */
  AbsentDisks distrusted() {
    var next = ImmutableMap.<DiskId, Long>builder();
    lowest.keySet().forEach(disk -> next.put(disk, UNREACHABLE));
    return new AbsentDisks(incarnation, revision, next.buildOrThrow());
  }

  void write(Disk disk) throws IOException {
    var text = new StringBuilder("incarnation " + incarnation + " revision " + revision + "\n");
    for (Map.Entry<DiskId, Long> one : lowest.entrySet()) {
      text.append(one.getKey()).append(' ').append(one.getValue()).append('\n');
    }
    WholeFile.replace(disk, FILE, UTF_8.encode(text.toString()));
  }
}
