package io.leasefs.hadoop;

import java.net.URI;
import java.net.URISyntaxException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;

/** A Hadoop file status that also carries the file's id, from which path handles are made. */
final class LeaseFileStatus extends FileStatus {
  private static final long serialVersionUID = 1;
  private static final String DEFAULT_GROUP = "supergroup";

  private final long fileId;

  /**
   * Converts a status.
   *
   * @param defaultOwner shown for an entry that has no owner
   */
  LeaseFileStatus(io.leasefs.common.model.FileStatus status, URI fileSystem, String defaultOwner) {
    super(
        status.folder() ? 0 : status.lengthBytes(),
        status.folder(),
        status.folder() ? 0 : status.replication(),
        status.folder() ? 0 : status.chunkBytes(),
        status.modifiedMillis(),
        0,
        new FsPermission((short) status.mode()),
        status.owner().isEmpty() ? defaultOwner : status.owner(),
        status.group().isEmpty() ? DEFAULT_GROUP : status.group(),
        null,
        qualify(fileSystem, status.path().text()),
        status.acl().isEmpty() ? NONE : attributes(/* acl= */ true, false, false, false));
    this.fileId = status.id().value();
  }

  /** Path's string constructors would parse the authority again for each entry of a listing. */
  private static Path qualify(URI fileSystem, String path) {
    try {
      return new Path(fileSystem.resolve(new URI(null, null, path, null)));
    } catch (URISyntaxException invalid) {
      throw new IllegalArgumentException(invalid);
    }
  }

  long fileId() {
    return fileId;
  }
}
