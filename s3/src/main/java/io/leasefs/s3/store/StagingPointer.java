package io.leasefs.s3.store;

import com.google.common.primitives.Longs;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Exception;
import java.util.Optional;

/**
 * Stands in for a {@link Staging} directory that has moved down towards its key, so that a search
 * finds that directory without reading the bucket. It is stored as an empty private directory.
 *
 * @param id the id in the names of both entries
 * @param directory finds the staging directory after one of those above it has been renamed
 */
record StagingPointer(ObjectKey key, String id, FileId directory) {

  /** Returns empty if the entry is no valid pointer, or the caller may not read it. */
  static Optional<StagingPointer> of(Bucket bucket, FileStatus entry) {
    Fields fields = S3Attributes.pointer(entry).orElseGet(Fields::new);
    Long directory = Longs.tryParse(fields.get("directory"));
    if (directory == null || directory < 0 || !StagingName.isId(fields.get("id"))) {
      return Optional.empty();
    }
    try {
      ObjectKey key = new ObjectKey(bucket, PercentEncoding.decode(fields.get("key")));
      return Optional.of(new StagingPointer(key, fields.get("id"), new FileId(directory)));
    } catch (S3Exception notAKey) {
      return Optional.empty();
    }
  }

  /** Succeeds if another request has stored it. */
  void storeIn(LeaseFs fs, FilePath parent) {
    Fields fields =
        new Fields()
            .put("key", PercentEncoding.encodePath(key.text()))
            .put("id", id)
            .put("directory", Long.toString(directory.value()));
    String path = StagingName.pointer(parent, id);
    Lookups.tryCreate(
        () -> Staging.createDirectory(fs, parent, path, 0700, S3Attributes.ofPointer(fields)));
  }

  /** Returns the staging directory if requests for its key still reach it. */
  Optional<FileStatus> follow(LeaseFs fs) {
    return Staging.find(fs, key, id);
  }

  /** Returns the staging directory wherever it is. */
  Optional<FileStatus> followAnywhere(LeaseFs fs) {
    return follow(fs)
        .or(() -> Lookups.find(fs, FilePath.ofId(directory).text()))
        .filter(found -> StagingName.isStaging(found) && StagingName.idOf(found).equals(id));
  }
}
