package io.leasefs.s3.store;

import io.leasefs.common.model.VersionId;
import java.util.Optional;

/**
 * What a delete has done.
 *
 * @param version the version that it has deleted, or the marker that it has added
 * @param marker whether that version is a delete marker
 */
public record Deletion(Optional<VersionId> version, boolean marker) {
  /** The result of a delete that has not involved a marker. */
  public static Deletion of(ObjectKey key) {
    return new Deletion(key.version(), /* marker= */ false);
  }

  /** The result of a delete that has added this marker. */
  static Deletion ofNewMarker(Optional<VersionId> marker) {
    return new Deletion(marker, /* marker= */ true);
  }
}
