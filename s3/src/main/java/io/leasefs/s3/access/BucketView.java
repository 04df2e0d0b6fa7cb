package io.leasefs.s3.access;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.store.Buckets;
import java.util.Optional;

/**
 * A bucket at one instant.
 *
 * @param directory with its extended attributes, if any identity of the gateway may read them
 */
public record BucketView(Optional<FileStatus> directory, BucketSettings settings) {
  static final BucketView MISSING = new BucketView(Optional.empty(), BucketSettings.NONE);

  /** Whether versioning is enabled or suspended. */
  public boolean isVersioned() {
    return directory.filter(Buckets::isVersioned).isPresent();
  }

  boolean hasHiddenSettings() {
    return directory.filter(it -> it.details().xattrsHidden()).isPresent();
  }
}
