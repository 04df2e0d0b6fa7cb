package io.leasefs.s3.lifecycle;

import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.Expirations;
import io.leasefs.s3.store.ObjectListing;
import io.leasefs.s3.store.StoredObject;
import io.leasefs.s3.store.Upload;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One pass of a bucket's rules over its uploads, objects and versions, in bounded steps. Not
 * thread-safe.
 */
public final class ExpiryPass {
  private static final int KEYS_PER_STEP = 1000;

  /** How much a step has deleted. */
  public record Deleted(int objects, int uploads, int versions) {}

  private final Expirations bucket;
  private final LifecycleRules rules;
  private final Deque<String> uploadPrefixes;
  private final Deque<String> objectPrefixes;
  private final VersionExpiry versions;
  private String after = "";

  /** The uploads of the first prefix that have not been examined; null before its first step. */
  private @Nullable Iterator<Upload> uploads;

  public ExpiryPass(Expirations bucket, LifecycleRules rules) {
    this.bucket = bucket;
    this.rules = rules;
    this.uploadPrefixes = new ArrayDeque<>(rules.uploadPrefixes());
    this.objectPrefixes = new ArrayDeque<>(rules.objectPrefixes());
    this.versions = new VersionExpiry(bucket, rules);
  }

  public boolean isDone() {
    return uploadPrefixes.isEmpty() && objectPrefixes.isEmpty() && versions.isDone();
  }

  /** Examines one page of uploads, keys or versions. It can be repeated after a failure. */
  public Deleted step(long nowMillis) {
    if (!uploadPrefixes.isEmpty()) {
      return new Deleted(0, expireUploads(nowMillis), 0);
    }
    return objectPrefixes.isEmpty()
        ? new Deleted(0, 0, versions.step(nowMillis, KEYS_PER_STEP))
        : new Deleted(expireObjects(nowMillis), 0, 0);
  }

  private int expireUploads(long nowMillis) {
    Iterator<Upload> rest = uploads != null ? uploads : bucket.uploads(uploadPrefixes.getFirst());
    uploads = null; // After a failure, the prefix begins again.
    int aborted = 0;
    for (int i = 0; i < KEYS_PER_STEP && rest.hasNext(); i++) {
      Upload upload = rest.next();
      if (isDue(rules.ofUpload(upload.key().text(), upload.directory().createdMillis()), nowMillis)
          && bucket.abort(upload)) {
        aborted++;
      }
    }
    if (rest.hasNext()) {
      uploads = rest;
    } else {
      uploadPrefixes.removeFirst();
    }
    return aborted;
  }

  private int expireObjects(long nowMillis) {
    ObjectListing page = bucket.objects(objectPrefixes.getFirst(), after, KEYS_PER_STEP);
    List<StoredObject> due = new ArrayList<>();
    for (StoredObject object : page.objects()) {
      Optional<LifecycleRules.Expiry> expiry =
          rules.ofObject(
              object.key(), object.size(), object.metadata().tags(), object.arrivedMillis());
      if (isDue(expiry, nowMillis)
          && !(object.status().isDirectory() && isLocked(object.status(), nowMillis))) {
        due.add(object);
      }
    }
    int deleted = bucket.delete(due).size();
    after = page.next();
    if (!page.isTruncated()) {
      objectPrefixes.removeFirst();
    }
    return deleted;
  }

  /** The master would refuse to delete it permanently, and would log that in every pass. */
  static boolean isLocked(FileStatus status, long nowMillis) {
    ObjectLock lock = status.objectLock();
    return lock.legalHold()
        || lock.retention().filter(it -> it.until().toEpochMilli() > nowMillis).isPresent();
  }

  static boolean isDue(Optional<LifecycleRules.Expiry> expiry, long nowMillis) {
    return expiry.isPresent() && expiry.get().millis() <= nowMillis;
  }
}
