package io.leasefs.s3.store;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Kind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import io.leasefs.s3.protocol.S3Error;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Collects one page of a listing, which normally takes one request to the master. */
final class ListingScan {
  private final LeaseFs fs;
  private final Bucket bucket;
  private final ObjectListing.Query query;
  private final List<StoredObject> objects = new ArrayList<>();
  private final List<String> commonPrefixes = new ArrayList<>();
  private String last = "";
  private Kind kind = Kind.OBJECTS;

  ListingScan(LeaseFs fs, Bucket bucket, ObjectListing.Query query) {
    this.fs = fs;
    this.bucket = bucket;
    this.query = query;
  }

  /** Whether a bucket has an object, or a directory that the caller may not list. */
  static boolean hasKeys(LeaseFs fs, Bucket bucket) {
    return new ListingScan(fs, bucket, new ObjectListing.Query("", "/", "", 0)).fill();
  }

  /**
   * Leaves out unreadable directories and files of unknown length, instead of failing or waiting.
   */
  ListingScan skippingUnavailable() {
    kind = Kind.READABLE_OBJECTS;
    return this;
  }

  ObjectListing run() {
    int slash = query.prefix().lastIndexOf('/');
    if (query.maxKeys() == 0
        || (slash >= 0 && ObjectKey.problem(query.prefix().substring(0, slash)).isPresent())) {
      Lookups.requireBucket(fs, bucket);
      return new ObjectListing(List.of(), List.of(), "");
    }
    boolean truncated = fill();
    return new ObjectListing(
        ContentEtags.apply(fs, objects), commonPrefixes, truncated ? last : "");
  }

  /** Returns whether another key or common prefix follows the page. */
  private boolean fill() {
    FilePath path = new FilePath(bucket.path());
    var first =
        KeyVersions.Query.objects(kind, path, query.prefix(), query.delimiter(), query.marker(), 0);
    for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
      var next = first.continued(cursor.get(), query.maxKeys() + 1 - size());
      KeyVersions.Page page =
          Lookups.ifPresent(() -> InternalAccess.lookups(fs).objects(next))
              .orElseThrow(bucket::missing);
      for (var item : itemsOf(page)) {
        if (size() == query.maxKeys()) {
          return true;
        }
        last = item.getKey();
        item.getValue().ifPresentOrElse(this::addObject, () -> commonPrefixes.add(last));
      }
      cursor = page.next();
    }
    return false;
  }

  /** A common prefix has no status. */
  private List<Map.Entry<String, Optional<FileStatus>>> itemsOf(KeyVersions.Page page) {
    if (page.objects().isEmpty()) {
      throw S3Error.SERVICE_UNAVAILABLE.exception(
          "The master is too old to list objects for this gateway. Upgrade the masters.");
    }
    List<Map.Entry<String, Optional<FileStatus>>> items = new ArrayList<>();
    page.prefixes().forEach(prefix -> items.add(Map.entry(prefix, Optional.empty())));
    for (FileStatus status : page.objects().get()) {
      String key = bucket.keyOf(status.path()) + (status.isDirectory() ? "/" : "");
      items.add(Map.entry(key, Optional.of(status)));
    }
    items.sort(Map.Entry.comparingByKey(NameOrder::compare)); // merges two sorted runs
    return items;
  }

  private void addObject(FileStatus status) {
    if (kind == Kind.OBJECTS || !status.lengthIncomplete()) {
      objects.add(StoredObject.withoutChecksum(fs, last, status));
    }
  }

  private int size() {
    return objects.size() + commonPrefixes.size();
  }
}
