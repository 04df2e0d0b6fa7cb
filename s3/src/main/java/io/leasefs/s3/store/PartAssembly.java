package io.leasefs.s3.store;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Exception;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Joins the parts of an upload without copying them.
 *
 * <p>Concat consumes the parts, so the object's metadata is first stored on an empty file that is
 * named after its ETag. A repeated request finds that file, and tells from its length whether the
 * concat has happened.
 */
final class PartAssembly {
  private final LeaseFs fs;
  private final Upload upload;
  private final PartList parts;
  private final CreateOptions options;
  private final String path;

  PartAssembly(LeaseFs fs, Upload upload, PartList parts, CreateOptions options) {
    this.options = options;
    this.fs = fs;
    this.upload = upload;
    this.parts = parts;
    this.path = upload.path() + "/joined-" + parts.etag();
  }

  /** Returns the joined file, which is still in the upload's directory. */
  StoredObject join() {
    try {
      return joined().orElseGet(this::concat);
    } catch (S3Exception | LeaseFsException failure) {
      // A concurrent request with the same parts may have consumed them.
      return joined().orElseThrow(() -> failure);
    }
  }

  private Optional<StoredObject> joined() {
    return Lookups.find(fs, path)
        .filter(file -> file.lengthBytes() > 0)
        .flatMap(file ->
            S3Attributes.plannedMetadata(file)
                .map(metadata -> new StoredObject(upload.key().text(), file, metadata)));
  }

  private StoredObject concat() {
    Map<String, StoredObject> stored = new HashMap<>();
    for (FileStatus entry : fs.entries(upload.path())) {
      stored.put(entry.path().name(), StoredObject.of(fs, entry.path().name(), entry));
    }
    List<StoredObject> selected = parts.select(stored);
    ObjectMetadata metadata = parts.describe(upload, selected);
    long chunkBytes =
        selected.stream().mapToLong(part -> part.status().chunkBytes()).max().orElseThrow();
    Durability durability = selected.getFirst().status().durability();
    fs.touch(
        path,
        options.withChunkBytes(chunkBytes).withDurability(durability),
        System.currentTimeMillis());
    S3Attributes.setPlannedMetadata(fs, path, metadata);
    // By id, so that a part that has been replaced since it was checked is not used.
    List<String> sources =
        selected.stream()
            .filter(part -> part.size() > 0)
            .map(part -> FilePath.ofId(part.status().id()).text())
            .toList();
    if (!sources.isEmpty()) {
      fs.concat(path, sources);
    }
    return new StoredObject(upload.key().text(), fs.stat(path), metadata);
  }
}
