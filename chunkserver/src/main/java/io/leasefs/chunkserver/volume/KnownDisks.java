package io.leasefs.chunkserver.volume;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.DiskId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disk that each data directory of a server held when it was last opened. Every directory has a
 * copy in its file {@value #FILE}, so any one of them shows that an empty directory is the mount
 * point of a missing disk. It also records what operators have changed since. Copies of the highest
 * generation count. Immutable.
 *
 * <pre>
 * generation 2
 * 6f1d0c2b7a5e4d3c9b8a7f6e5d4c3b2a /disk2/leasefs
 * mark ADDED 6f1d0c2b7a5e4d3c9b8a7f6e5d4c3b2a
 * </pre>
 */
public final class KnownDisks {
  public static final String FILE = "directories";

  private static final Logger LOG = LoggerFactory.getLogger(KnownDisks.class);
  private static final Pattern LINE = Pattern.compile("([0-9a-f]{1,64}) (.+)");

  private static final Pattern MARK =
      Pattern.compile("mark (ADDED|DRAINING|REMOVED) ([0-9a-f]{1,64})");
  private static final Pattern GENERATION = Pattern.compile("generation (\\d{1,18})\n");

  /** What an operator has done to a disk. */
  public enum Mark {
    /** Opened at start even if the settings do not list it. */
    ADDED,
    DRAINING,
    /** Not opened at start even if the settings list it. */
    REMOVED
  }

  private record Marked(Mark mark, DiskId disk) {}

  private final List<String> configured;
  private final long generation;
  private final Map<String, DiskId> disks = new TreeMap<>();
  private final Set<Marked> marks = new HashSet<>();

  /** Merges the copies, keeping only the directories that are configured or were added. */
  public KnownDisks(List<String> copies, List<String> configured) {
    this.configured = List.copyOf(configured);
    this.generation = copies.stream().mapToLong(KnownDisks::generationOf).max().orElse(0);
    copies.stream()
        .filter(copy -> generationOf(copy) == generation)
        .flatMap(String::lines)
        .forEach(this::parse);
    disks
        .entrySet()
        .removeIf(one ->
            !configured.contains(one.getKey())
                && (!has(one.getValue(), Mark.ADDED) || has(one.getValue(), Mark.REMOVED)));
  }

  private KnownDisks(KnownDisks other, long generation) {
    this.configured = other.configured;
    this.generation = generation;
    disks.putAll(other.disks);
    marks.addAll(other.marks);
  }

  private static long generationOf(String copy) {
    Matcher line = GENERATION.matcher(copy);
    return line.lookingAt() ? Long.parseLong(line.group(1)) : 0;
  }

  private void parse(String line) {
    Matcher disk = LINE.matcher(line);
    Matcher mark = MARK.matcher(line);
    if (disk.matches()) {
      disks.putIfAbsent(disk.group(2), new DiskId(disk.group(1)));
    } else if (mark.matches()) {
      marks.add(new Marked(Mark.valueOf(mark.group(1)), new DiskId(mark.group(2))));
    }
  }

  /** The directories that were added and that the settings do not list. */
  public List<String> added() {
    return paths().values().stream().filter(path -> !configured.contains(path)).toList();
  }

  public boolean isConfigured(DiskId disk) {
    return configured.contains(pathOf(disk));
  }

  public boolean has(DiskId disk, Mark mark) {
    return marks.contains(new Marked(mark, disk));
  }

  /** Finds a disk, also a removed one, by its path or id. */
  public Optional<DiskId> find(String name) {
    return Optional.ofNullable(disks.get(name))
        .or(() -> disks.values().stream().filter(id -> id.text().equals(name)).findFirst());
  }

  /** Empty for a disk that is unknown or removed. */
  public String pathOf(DiskId disk) {
    return paths().getOrDefault(disk, "");
  }

  public KnownDisks with(DiskId disk, Mark mark) {
    KnownDisks next = new KnownDisks(this, generation + 1);
    next.marks.add(new Marked(mark, disk));
    return next;
  }

  public KnownDisks without(DiskId disk, Mark mark) {
    KnownDisks next = new KnownDisks(this, generation + 1);
    next.marks.remove(new Marked(mark, disk));
    return next;
  }

  /**
   * Omits the directories that were removed, or are empty but held a disk, unless that disk is
   * listed as replaced.
   */
  public <D> List<D> withoutMissing(
      List<D> directories, Function<D, String> names, Predicate<D> isEmpty, List<DiskId> replaced) {
    List<D> present = new ArrayList<>();
    for (D directory : directories) {
      DiskId disk = disks.get(names.apply(directory));
      if (disk != null && has(disk, Mark.REMOVED) && !replaced.contains(disk)) {
        LOG.info("removed data directory is skipped directory={} disk={}", directory, disk);
      } else if (disk == null || replaced.contains(disk) || !isEmpty.test(directory)) {
        present.add(directory);
      } else {
        LOG.error(
            "starting without a data directory reason=\"{} is empty or missing, but it held disk"
                + " {}\" hint=\"mount the disk, and it returns by itself; if it is a new disk,"
                + " restart with --replace-disk {}\"",
            directory,
            disk,
            disk);
      }
    }
    if (present.isEmpty()) {
      throw invalid(
          "the data directories " + directories + " were in use, but none has a file VERSION",
          "mount their disks; if those are lost, name new directories in the settings");
    }
    return present;
  }

  /** Records that a directory is in service with this disk. */
  public KnownDisks opened(String directory, DiskId disk) {
    KnownDisks next =
        has(disk, Mark.REMOVED)
            ? without(disk, Mark.REMOVED).without(disk, Mark.DRAINING)
            : new KnownDisks(this, generation);
    next.disks.values().remove(disk);
    next.disks.put(directory, disk);
    if (!configured.contains(directory)) {
      next.marks.add(new Marked(Mark.ADDED, disk));
    }
    return next;
  }

  /** The directory of each disk that was not removed, whether or not it could be opened. */
  public Map<DiskId, String> paths() {
    Map<DiskId, String> paths = new LinkedHashMap<>();
    disks.forEach((directory, id) -> paths.put(id, directory));
    paths.keySet().removeIf(id -> has(id, Mark.REMOVED));
    return paths;
  }

  /** Replaces the copy on a disk. */
  public void write(Disk disk) throws IOException {
    StringBuilder text = new StringBuilder("generation " + generation + "\n");
    disks.forEach((directory, id) -> text.append(id).append(' ').append(directory).append('\n'));
    for (DiskId id : disks.values()) {
      for (Mark mark : Mark.values()) {
        if (has(id, mark)) {
          text.append("mark ").append(mark).append(' ').append(id).append('\n');
        }
      }
    }
    WholeFile.replace(disk, FILE, UTF_8.encode(text.toString()));
  }
}
