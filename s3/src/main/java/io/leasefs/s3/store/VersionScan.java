package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.ObjectVersions;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.model.NameOrder;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.store.VersionListing.Item;
import io.leasefs.s3.store.VersionListing.Marker;
import io.leasefs.s3.store.VersionListing.Prefix;
import io.leasefs.s3.store.VersionListing.Version;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Collects one page of a versioned bucket's versions.
 *
 * <p>It merges a page of current objects with a page of the keys that have old versions. The second
 * includes the current versions of its keys, and is read later, so it wins: a version that is
 * replaced in between is still listed once. A source that is truncated fills the page by itself, so
 * the page never extends past the end of either.
 */
final class VersionScan {
  private final LeaseFs fs;
  private final ObjectLookup lookup;
  private final Bucket bucket;
  private final ObjectListing.Query query;

  VersionScan(LeaseFs fs, ObjectLookup lookup, Bucket bucket, ObjectListing.Query query) {
    this.fs = fs;
    this.lookup = lookup;
    this.bucket = bucket;
    this.query = query;
  }

  VersionListing run(VersionMarker marker) {
    VersionListing current = VersionListing.of(new ListingScan(fs, bucket, query).run());
    if (query.maxKeys() == 0) {
      return current;
    }
    Optional<VersionId> last = marker.last().filter(_ -> markerIsListedFile());
    Optional<ObjectVersion> first = last.flatMap(_ -> marker.next()).flatMap(this::find);
    Optional<VersionId> after = first.map(ObjectVersion::lastingId).or(() -> last);
    // One more shows the next page's first item. The marker's common prefix takes another.
    ObjectVersions.Page old =
        fs.versions()
            .listOld(
                bucket.path(),
                query.prefix(),
                query.delimiter(),
                query.marker(),
                after,
                query.maxKeys() + 2);
    List<Item> items =
        itemsOf(Stream.concat(first.stream(), old.versions().stream()).toList(), old.prefixes());
    Set<String> listed = new HashSet<>();
    items.forEach(item -> listed.add(item.key()));
    Optional<Item> promoted =
        last.filter(_ -> !listed.contains(query.marker())).flatMap(this::currentIfOlder);
    Stream.concat(promoted.stream(), current.items().stream())
        .filter(item -> !listed.contains(item.key()))
        .forEach(items::add);
    // The sort is stable, so each key's versions keep their order.
    items.sort(Comparator.comparing(Item::key, NameOrder::compare));
    int size = Math.min(items.size(), query.maxKeys());
    boolean truncated = items.size() > size || current.truncated() || old.more();
    return new VersionListing(
        items.subList(0, size),
        truncated ? Optional.of(markerAfter(items, size)) : Optional.empty());
  }

  private static VersionMarker markerAfter(List<Item> items, int size) {
    Item last = items.get(size - 1);
    if (size < items.size() && items.get(size).key().equals(last.key())) {
      return new VersionMarker(
          Optional.of(last.lastingId()), Optional.of(items.get(size).lastingId()));
    }
    return VersionMarker.END_OF_KEY;
  }

  /** Also finds the version "null" by its file id. */
  private Optional<ObjectVersion> find(VersionId id) {
    return lookup.ask(new ObjectKey(bucket, query.marker(), Optional.of(id)));
  }

  private boolean markerIsListedFile() {
    String key = query.marker();
    return key.startsWith(query.prefix())
        && query.commonPrefix(key).isEmpty()
        && ObjectKey.isFile(key);
  }

  /**
   * A client that deletes each page may leave the marker's key with one version, which it has not
   * seen. That version is then current, and neither source has it.
   */
  private Optional<Item> currentIfOlder(VersionId marker) {
    if (find(marker).isPresent()) {
      return Optional.empty();
    }
    return Lookups.findObject(fs, new ObjectKey(bucket, query.marker()))
        .filter(object ->
            object.status().id().value()
                <= marker.file().orElseThrow(KeyVersions::nullVersionIsGone).value())
        .map(Version::ofCurrent);
  }

  private List<Item> itemsOf(List<ObjectVersion> versions, List<String> prefixes) {
    Iterator<StoredObject> objects =
        ContentEtags.apply(
                fs,
                versions.stream()
                    .filter(version -> !version.marker())
                    .map(version ->
                        StoredObject.withoutChecksum(fs, keyOf(version), version.status()))
                    .toList())
            .iterator();
    List<Item> items = new ArrayList<>();
    for (ObjectVersion version : versions) {
      items.add(
          version.marker()
              ? new Marker(keyOf(version), version)
              : new Version(objects.next(), version.id(), version.latest()));
    }
    prefixes.stream()
        .filter(prefix -> NameOrder.compare(prefix, query.marker()) > 0)
        .forEach(prefix -> items.add(new Prefix(prefix)));
    return items;
  }

  private String keyOf(ObjectVersion version) {
    return bucket.keyOf(version.status().path());
  }
}
