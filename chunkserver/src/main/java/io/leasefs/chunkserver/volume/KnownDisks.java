package io.leasefs.chunkserver.volume;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.DiskId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
 * point of a missing disk. Each line has a disk id and an absolute path:
 *
 * <pre>
 * 6f1d0c2b7a5e4d3c9b8a7f6e5d4c3b2a /disk2/leasefs
 * </pre>
 */
public final class KnownDisks {
  public static final String FILE = "directories";

  private static final Logger LOG = LoggerFactory.getLogger(KnownDisks.class);
  private static final Pattern LINE = Pattern.compile("([0-9a-f]{1,64}) (.+)");

  private final Map<String, DiskId> disks = new TreeMap<>();

  /** Merges the copies, keeping only the directories that the server is still configured with. */
  public KnownDisks(List<String> copies, List<String> directories) {
    for (String copy : copies) {
      for (String line : copy.lines().toList()) {
        Matcher fields = LINE.matcher(line);
        if (fields.matches()) {
          disks.putIfAbsent(fields.group(2), new DiskId(fields.group(1)));
        }
      }
    }
    disks.keySet().retainAll(directories);
  }

  /**
   * Omits the directories that are empty but held a disk, unless that disk is listed as replaced.
   */
  public <D> List<D> withoutMissing(
      List<D> directories, Function<D, String> names, Predicate<D> isEmpty, List<DiskId> replaced) {
    List<D> present = new ArrayList<>();
    for (D directory : directories) {
      DiskId disk = disks.get(names.apply(directory));
      if (disk == null || replaced.contains(disk) || !isEmpty.test(directory)) {
        present.add(directory);
      } else {
        LOG.error(
            "starting without a data directory reason=\"{} is empty or missing, but it held disk"
                + " {}\" hint=\"mount the disk and restart this server; if it is a new disk,"
                + " restart with --replace-disk {}\"",
            directory,
            disk,
            disk);
      }
    }
    if (present.isEmpty()) {
      throw invalid(
          "the data directories " + directories + " were in use, but none has a file VERSION",
          "mount their disks, or empty them completely");
    }
    return present;
  }

  public void opened(String directory, DiskId disk) {
    disks.put(directory, disk);
  }

  /** The directory of each disk, whether or not it could be opened. */
  public Map<DiskId, String> paths() {
    Map<DiskId, String> paths = new LinkedHashMap<>();
    disks.forEach((directory, id) -> paths.put(id, directory));
    return paths;
  }

  /** Replaces the copy on a disk. */
  public void write(Disk disk) throws IOException {
    StringBuilder text = new StringBuilder();
    disks.forEach((directory, id) -> text.append(id).append(' ').append(directory).append('\n'));
    WholeFile.replace(disk, FILE, UTF_8.encode(text.toString()));
  }
}
