package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Pattern;

/** Creates, lists and deletes buckets. */
public final class Buckets {
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");
  private static final Pattern FORBIDDEN = Pattern.compile("\\.\\.|\\.-|-\\.|^\\d+(\\.\\d+){3}$");

  private final LeaseFs fs;

  Buckets(LeaseFs fs) {
    this.fs = fs;
  }

  /** Succeeds if the bucket exists and the caller may write to it, as S3 does in us-east-1. */
  public void create(Bucket bucket, String location) {
    if (!NAME.matcher(bucket.name()).matches() || FORBIDDEN.matcher(bucket.name()).find()) {
      // Tools create a bucket to make sure that it exists.
      if (Lookups.find(fs, bucket.path()).isEmpty()) {
        throw S3Error.INVALID_BUCKET_NAME.exception(
            "A new bucket's name has 3 to 63 lower-case letters, digits, hyphens and dots, in the form of a host name.");
      }
    }
    try {
      if (Lookups.find(fs, bucket.path()).filter(FileStatus::isDirectory).isEmpty()) {
        fs.mkdirs(bucket.path());
        if (!location.isEmpty()) {
          S3Attributes.setLocation(fs, bucket.path(), location);
        }
      } else if (!isWritable(bucket)) {
        throw taken(bucket);
      }
    } catch (LeaseFsException failure) {
      throw failure.code() == ErrorCode.ALREADY_EXISTS ? taken(bucket) : failure;
    }
  }

  private boolean isWritable(Bucket bucket) {
    try {
      fs.checkAccess(bucket.path(), FileMode.WRITE);
      return true;
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.PERMISSION) {
        return false;
      }
      throw failure;
    }
  }

  private static S3Exception taken(Bucket bucket) {
    return S3Error.BUCKET_ALREADY_EXISTS.exception(
        bucket.path() + " is a file or another user's directory.");
  }

  /** Returns the region with which a bucket was created, or the empty string. */
  public String location(Bucket bucket) {
    return S3Attributes.location(Lookups.requireBucket(fs, bucket));
  }

  public void require(Bucket bucket) {
    Lookups.requireBucket(fs, bucket);
  }

  /** Returns up to {@code limit} buckets that have a prefix and sort after a name. */
  public List<FileStatus> list(String prefix, String after, int limit) {
    List<FileStatus> found = new ArrayList<>();
    for (Iterator<FileStatus> entries = fs.list("/"); found.size() < limit && entries.hasNext(); ) {
      FileStatus entry = entries.next();
      String name = entry.path().name();
      if (entry.isDirectory()
          && Bucket.isValid(name)
          && name.startsWith(prefix)
          && KeyOrder.compare(name, after) > 0) {
        found.add(entry);
      }
    }
    return found;
  }

  /** Deletes a bucket that has no objects, with its multipart uploads. */
  public void delete(Bucket bucket) {
    require(bucket);
    String notEmpty = "The bucket '" + bucket.name() + "' is not empty.";
    if (new KeyCursor(fs, bucket, "", "", false, 1).next().isPresent()) {
      throw S3Error.BUCKET_NOT_EMPTY.exception(notEmpty);
    }
    StagingName.list(fs, bucket).forEach(entry -> Lookups.discard(fs, entry.path().text()));
    try {
      fs.delete(bucket.path(), false, true);
    } catch (LeaseFsException failure) {
      throw switch (failure.code()) {
        case NOT_EMPTY ->
            S3Error.BUCKET_NOT_EMPTY.exception(
                notEmpty
                    + " It may hold snapshots or symbolic links, which S3 does not list; see 'leasefs snapshot ls' and 'leasefs ls'.");
        case NOT_FOUND -> bucket.missing();
        default -> failure;
      };
    }
  }
}
