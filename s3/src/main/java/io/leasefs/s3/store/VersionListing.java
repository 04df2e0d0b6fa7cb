package io.leasefs.s3.store;

import io.leasefs.common.model.NameOrder;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One page of a bucket's versions and common prefixes, by key and then newest first.
 *
 * @param next with the key of the last item, where the next page begins; empty on the last page
 */
public record VersionListing(List<Item> items, Optional<VersionMarker> next) {
  /** A version, a marker or a common prefix. */
  public sealed interface Item {
    String key();

    /** An id that cannot pass to another version, as "null" can. */
    default VersionId lastingId() {
      return switch (this) {
        case Version version -> version.object().status().lastingVersionId();
        case Marker marker -> marker.version().lastingId();
        case Prefix _ -> VersionId.NULL;
      };
    }
  }

  /** A version that has content, or a directory. */
  public record Version(StoredObject object, VersionId id, boolean latest) implements Item {
    static Version ofCurrent(StoredObject object) {
      return new Version(object, object.status().versionId(), /* latest= */ true);
    }

    @Override
    public String key() {
      return object.key();
    }
  }

  /** A delete marker. */
  public record Marker(String key, ObjectVersion version) implements Item {}

  /** A common prefix. */
  public record Prefix(String key) implements Item {}

  /** Shows each current object as its key's only version. */
  public static VersionListing of(ObjectListing page) {
    return new VersionListing(
        Stream.<Item>concat(
                page.objects().stream().map(Version::ofCurrent),
                page.commonPrefixes().stream().map(Prefix::new))
            .sorted(Comparator.comparing(Item::key, NameOrder::compare))
            .toList(),
        Optional.of(VersionMarker.after(VersionId.NULL)).filter(_ -> page.isTruncated()));
  }

  public boolean truncated() {
    return next.isPresent();
  }
}
