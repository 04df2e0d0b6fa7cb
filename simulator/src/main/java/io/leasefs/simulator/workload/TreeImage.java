package io.leasefs.simulator.workload;

import com.google.common.collect.Sets;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.StateView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a mirror must preserve of a directory tree, read from a master's state. It uses neither the
 * snapshot diff nor the mirror's own comparison.
 *
 * @param entries by their paths below the root, which itself has the path "/"
 */
public record TreeImage(SortedMap<String, Entry> entries) {
  /**
   * A file, link or directory.
   *
   * @param firstName the same for all hard links of a file
   * @param checksum of the whole content, wherever its chunks end; empty while a chunk is open
   */
  public record Entry(
      boolean directory,
      String firstName,
      long length,
      OptionalInt checksum,
      Optional<String> linkTarget,
      int mode,
      Acl acl,
      String owner,
      String group,
      Instant modified,
      Xattrs xattrs) {
    public boolean isFile() {
      return !directory && linkTarget.isEmpty();
    }
  }

  /** Identifies a file's content, wherever its chunks end. */
  public record Bytes(long length, int checksum) {}

  public static TreeImage of(StateView view, FilePath root) {
    List<FileStatus> all = new ArrayList<>(List.of(view.stat(root)));
    all.addAll(Trees.below(view, root));
    SortedMap<String, Entry> entries = new TreeMap<>();
    Map<FileId, String> firstNames = new HashMap<>();
    for (FileStatus status : all) {
      List<String> names = status.path().names();
      String name = "/" + String.join("/", names.subList(root.names().size(), names.size()));
      entries.put(name, entry(view, status, firstNames.computeIfAbsent(status.id(), _ -> name)));
    }
    return new TreeImage(entries);
  }

  /** The tree as if it lacked these files. */
  public TreeImage without(List<String> files) {
    var rest = new TreeMap<>(entries);
    files.forEach(rest::remove);
    return new TreeImage(rest);
  }

  /** Describes the first entry that is not as expected. */
  public Optional<String> differenceFrom(TreeImage expected) {
    return Sets.union(expected.entries.keySet(), entries.keySet()).stream()
        .filter(name -> !Objects.equals(entries.get(name), expected.entries.get(name)))
        .findFirst()
        .map(name -> name + " is " + describe(name) + ", but should be " + expected.describe(name));
  }

  private String describe(String name) {
    return Objects.toString(entries.get(name), "absent");
  }

  private static Entry entry(StateView view, FileStatus status, String firstName) {
    return new Entry(
        status.isDirectory(),
        firstName,
        status.isDirectory() ? 0 : status.lengthBytes(),
        bytesOf(view, status).stream().mapToInt(Bytes::checksum).findAny(),
        status.details().linkTarget(),
        status.mode(),
        status.acl(),
        status.owner(),
        status.group(),
        status.modifiedTime(),
        Trees.withXattrs(view, status).details().xattrs());
  }

  /** Empty while a chunk is open. */
  public static Optional<Bytes> bytesOf(StateView view, FileStatus file) {
    long length = 0;
    int checksum = 0;
    for (ChunkHandle chunk : Trees.chunks(view, file)) {
      Optional<ChunkSeal> seal = SnapshotRules.seal(view, chunk);
      if (seal.isEmpty() || seal.get().isPlaceholder()) {
        return Optional.empty();
      }
      length += seal.get().lengthBytes();
      checksum = Crc32c.combine(checksum, seal.get().checksum(), seal.get().lengthBytes());
    }
    return Optional.of(new Bytes(length, checksum));
  }
}
