package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.NameOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects one page of a listing. Its cost depends on the page, not on the size of the bucket. */
final class ListingScan {
  /** How many keys of one common prefix are read before the cursor is moved past the rest. */
  private static final int MAX_SKIPPED = 200;

  private final LeaseFs fs;
  private final Bucket bucket;
  private final ObjectListing.Query query;
  private final String directory;
  private final List<StoredObject> objects = new ArrayList<>();
  private final List<String> commonPrefixes = new ArrayList<>();
  private String last;
  private boolean truncated;
  private boolean skipsUnavailable;

  ListingScan(LeaseFs fs, Bucket bucket, ObjectListing.Query query) {
    this.fs = fs;
    this.bucket = bucket;
    this.query = query;
    this.directory = query.prefix().substring(0, query.prefix().lastIndexOf('/') + 1);
    this.last = query.marker();
  }

  /**
   * Leaves out unreadable directories and files of unknown length, instead of failing or waiting.
   */
  ListingScan skippingUnavailable() {
    skipsUnavailable = true;
    return this;
  }

  ObjectListing run() {
    if (query.maxKeys() > 0 && (directory.isEmpty() || isPath(directory))) {
      if (NameOrder.compare(last, query.prefix()) < 0) {
        addPrefixItself();
        scanAfter(query.prefix());
      } else if (last.startsWith(query.prefix())) {
        scanAfter(last);
      }
    }
    if (size() == 0) {
      Lookups.requireBucket(fs, bucket);
    }
    return new ObjectListing(
        ContentEtags.apply(fs, objects), commonPrefixes, truncated ? last : "");
  }

  private static boolean isPath(String key) {
    return ObjectKey.problem(key.endsWith("/") ? key.substring(0, key.length() - 1) : key)
        .isEmpty();
  }

  private void addPrefixItself() {
    String key = query.prefix();
    if (isPath(key)) {
      Lookups.find(fs, bucket.child(key))
          .filter(status -> StoredObject.isObjectAt(key, status))
          .ifPresent(status -> add(new KeyCursor.Entry(key, status)));
    }
  }

  private void scanAfter(String start) {
    KeyCursor cursor = cursorAfter(start);
    int skipped = 0;
    for (var entry = cursor.next(); entry.isPresent(); entry = cursor.next()) {
      String key = entry.get().key();
      String item = query.commonPrefix(key).orElse(key);
      if (NameOrder.compare(item, last) <= 0) {
        if (++skipped == MAX_SKIPPED) {
          cursor = cursorAfter(item + Character.toString(Character.MAX_CODE_POINT));
        }
      } else if (size() == query.maxKeys()) {
        truncated = true;
        return;
      } else {
        add(entry.get());
        skipped = 0;
      }
    }
  }

  private KeyCursor cursorAfter(String key) {
    return new KeyCursor(
            fs,
            bucket,
            query.prefix(),
            key,
            !query.delimiter().equals("/"),
            query.maxKeys() + 1 - size())
        .skippingUnreadable(skipsUnavailable);
  }

  private void add(KeyCursor.Entry entry) {
    Optional<String> common = query.commonPrefix(entry.key());
    last = common.orElse(entry.key());
    if (common.isPresent()) {
      commonPrefixes.add(last);
    } else if (!skipsUnavailable || !entry.status().lengthIncomplete()) {
      objects.add(StoredObject.withoutChecksum(fs, last, entry.status()));
    }
  }

  private int size() {
    return objects.size() + commonPrefixes.size();
  }
}
