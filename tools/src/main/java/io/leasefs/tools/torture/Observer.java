package io.leasefs.tools.torture;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.tools.torture.Observation.Totals;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Reads a workload's directory in every way that a client can. */
final class Observer {
  private static final int READ_BYTES = 256 << 10;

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
    Map<String, Long> listed = new TreeMap<>();
    for (String directory : List.of(root, path(Tree.SUBDIRECTORY))) {
      for (FileStatus entry : client.entries(directory)) {
        if (!entry.folder()) {
          listed.put(name(entry.path().text()), completeLength(entry));
        }
      }
    }
    Set<String> names = new TreeSet<>(knownNames);
    names.addAll(listed.keySet());
    Map<String, Long> stats = new TreeMap<>();
    Map<String, Content> contents = new TreeMap<>();
    long openChunkBytes = 0;
    for (String name : names) {
      Optional<FileStatus> status = client.find(path(name));
      if (status.isPresent()) {
        stats.put(name, completeLength(status.get()));
        contents.put(name, read(name));
        openChunkBytes += isSealed(name) ? 0 : status.get().chunkBytes();
      }
    }
    QuotaUsage all = client.quota(root);
    QuotaUsage sub = client.quota(path(Tree.SUBDIRECTORY));
    List<Totals> totals =
        List.of(
            totals("", all.usedBytes(), all.usedFiles() - 1, openChunkBytes),
            totals(Tree.SUBDIRECTORY + "/", sub.usedBytes(), sub.usedFiles(), openChunkBytes));
    return new Observation(contents, stats, listed, trash(), sub.quota(), totals);
  }

  boolean isSealed(String name) {
    return client.layout(path(name)).chunks().stream().allMatch(chunk -> chunk.seal().isPresent());
  }

  Content read(String name) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    byte[] buffer = new byte[READ_BYTES];
    try (FileReader reader = client.open(path(name))) {
      for (int count; (count = reader.read(buffer, 0, buffer.length)) >= 0; ) {
        bytes.write(buffer, 0, count);
      }
    }
    return new Content(bytes.toByteArray());
  }

  private Totals totals(String prefix, long quotaBytes, long quotaFiles, long openChunkBytes) {
    Usage du = client.usage(path(prefix));
    requireComplete(path(prefix), du.lengthIncomplete());
    return new Totals(prefix, du.lengthBytes(), du.files(), quotaBytes, quotaFiles, openChunkBytes);
  }

  private Map<String, Long> trash() {
    Map<String, Long> lengths = new TreeMap<>();
    for (Trashed entry : client.trash()) {
      String path = entry.path().text();
      if (path.startsWith(path(""))) {
        Violation.unless(
            lengths.put(name(path), entry.lengthBytes()) == null, path + " is in the trash twice");
      }
    }
    return lengths;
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
