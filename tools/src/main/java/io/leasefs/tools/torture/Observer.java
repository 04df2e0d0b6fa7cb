package io.leasefs.tools.torture;

import com.google.common.collect.Sets;
import io.leasefs.client.FileReader;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.tools.torture.Observation.Totals;
import java.io.ByteArrayOutputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/** Reads a workload's directory in every way that a client can. */
final class Observer {
  private static final int READ_BYTES = 256 << 10;

  /** What restoring a snapshot moves to the trash, which another workload empties at any time. */
  private static final String BEFORE_RESTORE = ".before-restore";

  /** Where the gateway keeps an object's ETag, headers and tags, which the model leaves out. */
  private static final String S3_OBJECT = "s3.object";

  private static final String S3_TAGS = "s3.tags";

  private final LeaseFs client;
  private final String root;

  Observer(LeaseFs client, String root) {
    this.client = client;
    this.root = root;
  }

  /**
   * Observes the directory once.
   *
   * @param knownNames are looked up even if no listing has them
   */
  Observation observe(Set<String> knownNames) {
    return observe(knownNames, this::trash);
  }

  /** The other interfaces choose what goes to the trash, and may put a path there many times. */
  Observation observeWithoutTrash(Set<String> knownNames) {
    return observe(knownNames, Map::of);
  }

  private Observation observe(Set<String> knownNames, Supplier<Map<String, Long>> trash) {
    Map<String, Long> listed = new TreeMap<>();
    list().forEach((name, entry) -> listed.put(name, completeLength(entry)));
    Set<String> names = new TreeSet<>(knownNames);
    names.addAll(listed.keySet());
    Map<String, Long> stats = new TreeMap<>();
    Map<String, Content> contents = new TreeMap<>();
    Map<String, FileLayout> layouts = new TreeMap<>();
    for (String name : names) {
      Optional<FileStatus> status = client.find(path(name));
      if (status.isPresent()) {
        stats.put(name, completeLength(status.get()));
        contents.put(name, read(client, status.get()));
        if (status.get().chunkCount() > 0) {
          layouts.put(path(name), client.layout(path(name)));
        }
      }
    }
    QuotaUsage all = client.quota(root);
    QuotaUsage sub = client.quota(path(Tree.SUBDIRECTORY));
    long openChunkBytes =
        layouts.entrySet().stream()
            .filter(file -> !stayedSealed(file.getValue(), client.layout(file.getKey())))
            .mapToLong(file -> file.getValue().status().chunkBytes())
            .sum();
    List<Totals> totals =
        List.of(
            totals("", all.usedBytes(), all.usedFiles() - 1, openChunkBytes),
            totals(Tree.SUBDIRECTORY + "/", sub.usedBytes(), sub.usedFiles(), openChunkBytes));
    return new Observation(contents, stats, listed, trash.get(), sub.quota(), totals, snapshots());
  }

  /**
   * Reads a directory through another interface, which shows only the files at its top level. Each
   * call is repeated on its own. Some interfaces give up sooner than a failover takes, so a pass
   * over all files would need a time without faults, which may not come.
   */
  static Observation observeThrough(FileView view, String root, Set<String> knownNames)
      throws InterruptedException {
    Map<String, Content> contents = new TreeMap<>();
    Map<String, Long> stats = new TreeMap<>();
    // The known files come first, because a listing could refresh stale caches.
    readThrough(view, root, knownNames, contents, stats);
    Map<String, Long> listed = Waiting.retry(() -> view.list(root), view::servingNanos);
    readThrough(view, root, Sets.difference(listed.keySet(), knownNames), contents, stats);
    return new Observation(contents, stats, listed, Map.of(), Quota.NONE, List.of(), Map.of());
  }

  private static void readThrough(
      FileView view,
      String root,
      Set<String> names,
      Map<String, Content> contents,
      Map<String, Long> stats)
      throws InterruptedException {
    for (String name : names) {
      String path = root + "/" + name;
      Optional<Content> content = ifFound(view, () -> view.read(path));
      if (content.isPresent()) {
        contents.put(name, content.get());
        ifFound(view, () -> view.length(path)).ifPresent(length -> stats.put(name, length));
      }
    }
  }

  private static <T> Optional<T> ifFound(FileView view, Supplier<T> call)
      throws InterruptedException {
    return Waiting.retry(() -> Tolerated.get(call, ErrorCode.NOT_FOUND), view::servingNanos);
  }

  private Map<String, FileStatus> list() {
    Map<String, FileStatus> files = new TreeMap<>();
    for (String directory : List.of(root, path(Tree.SUBDIRECTORY))) {
      for (FileStatus entry : client.entries(directory)) {
        if (!entry.isDirectory()) {
          files.put(name(entry.path().text()), entry);
        }
      }
    }
    return files;
  }

  private Map<String, Map<String, Content>> snapshots() {
    Map<String, Map<String, Content>> snapshots = new TreeMap<>();
    for (SnapshotStatus snapshot : client.snapshots().list(root)) {
      Map<String, Content> files = new TreeMap<>();
      new Observer(client, snapshot.path().text())
          .list()
          .forEach((name, file) -> files.put(name, read(client, file)));
      long bytes = files.values().stream().mapToLong(Content::length).sum();
      Violation.unless(
          snapshot.files() == files.size() && snapshot.lengthBytes() == bytes,
          snapshot + " has the files " + files);
      snapshots.put(snapshot.name(), files);
    }
    return snapshots;
  }

  static Content read(LeaseFs client, FileStatus file) {
    FileDetails details = file.details();
    if (SpecialFile.of(details.xattrs()).isPresent()) {
      return Content.EMPTY.withXattrs(details.xattrs());
    }
    return details
        .linkTarget()
        .map(Content::link)
        .orElseGet(() -> readBytes(client, file.path().text()))
        .withXattrs(details.xattrs().without(S3_OBJECT).without(S3_TAGS));
  }

  static Content readBytes(LeaseFs client, String path) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    byte[] buffer = new byte[READ_BYTES];
    try (FileReader reader = client.open(path)) {
      for (int count; (count = reader.read(buffer, 0, buffer.length)) >= 0; ) {
        bytes.write(buffer, 0, count);
      }
    }
    return new Content(bytes.toByteArray());
  }

  boolean isSealed(String name) {
    return isSealed(client.layout(path(name)));
  }

  private static boolean isSealed(FileLayout file) {
    return file.chunks().stream().allMatch(chunk -> chunk.seal().isPresent());
  }

  /** A reopening that had to wait for servers can still happen after its writer has given up. */
  static boolean stayedSealed(FileLayout before, FileLayout after) {
    return isSealed(before) && isSealed(after) && versions(before).equals(versions(after));
  }

  private static List<?> versions(FileLayout file) {
    return file.storedChunks().stream().map(chunk -> chunk.configuration().version()).toList();
  }

  private Totals totals(String prefix, long quotaBytes, long quotaFiles, long openChunkBytes) {
    Usage du = client.usage(path(prefix));
    requireComplete(path(prefix), du.lengthIncomplete());
    return new Totals(prefix, du.lengthBytes(), du.files(), quotaBytes, quotaFiles, openChunkBytes);
  }

  /** Leaves out the former contents of emptied files, which the master may evict at any time. */
  private Map<String, Long> trash() {
    Set<FileId> expendable = expendableFiles();
    Map<String, Long> lengths = new TreeMap<>();
    for (Trashed entry : client.trash()) {
      String path = entry.path().text();
      if (path.startsWith(path(""))
          && !path.equals(path(BEFORE_RESTORE))
          && !expendable.contains(entry.id())) {
        Violation.unless(
            lengths.put(name(path), entry.lengthBytes()) == null, path + " is in the trash twice");
      }
    }
    return lengths;
  }

  private Set<FileId> expendableFiles() {
    Set<FileId> files = new HashSet<>();
    for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
      var query =
          new Versions.Query(Versions.Listing.TRASH_BELOW, FilePath.parse(root), 0, cursor.get());
      Versions.Page page =
          LeaseFs.join(
              InternalAccess.files(client)
                  .router()
                  .ask("trash below " + root, master -> master.listVersions(query)));
      page.items().stream()
          .filter(item -> item.store().expendable())
          .flatMap(item -> item.node().stream())
          .forEach(node -> files.add(node.status().id()));
      cursor = page.next();
    }
    return files;
  }

  private static long completeLength(FileStatus status) {
    requireComplete(status.path().text(), status.lengthIncomplete());
    return status.lengthBytes();
  }

  /** A length may be incomplete only while a chunk is unavailable, so this error is temporary. */
  private static void requireComplete(String path, boolean incomplete) {
    if (incomplete) {
      throw new LeaseFsException(ErrorCode.BUSY, path + ": the length is incomplete");
    }
  }

  private String path(String name) {
    return root + "/" + name;
  }

  private String name(String path) {
    return path.substring(root.length() + 1);
  }
}
