package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.util.Iterator;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes abandoned multipart uploads, and the staged files of gateways that have crashed. */
public final class UploadExpiry {
  private static final Logger LOG = LoggerFactory.getLogger(UploadExpiry.class);

  private UploadExpiry() {}

  /** Deletes what this client may delete and has not changed since a time. */
  public static void run(LeaseFs fs, Instant unchangedSince) {
    for (FileStatus directory : Buckets.matching(fs, _ -> true)) {
      Bucket bucket = new Bucket(directory.path().name());
      unlessForeign(() -> {
        Iterator<FileStatus> entries = Staging.search(fs, bucket, "").entries(fs);
        while (entries.hasNext()) {
          FileStatus entry = entries.next();
          if (isIdle(entry, unchangedSince)) {
            unlessForeign(() -> expire(fs, bucket, entry, unchangedSince));
          }
        }
      });
    }
  }

  private static boolean isIdle(FileStatus entry, Instant since) {
    return Math.max(entry.createdMillis(), entry.modifiedMillis()) < since.toEpochMilli();
  }

  /** A pointer lasts as long as the directory that it stands for. */
  private static void expire(LeaseFs fs, Bucket bucket, FileStatus entry, Instant unchangedSince) {
    if (!StagingName.isPointer(entry)) {
      delete(fs, entry);
      return;
    }
    fs.checkAccess(entry.path().text(), FileMode.READ);
    Optional<StagingPointer> pointer = StagingPointer.of(bucket, entry);
    Optional<FileStatus> staged = pointer.flatMap(it -> it.followAnywhere(fs));
    if (staged.isPresent()) {
      if (!isIdle(staged.get(), unchangedSince)) {
        return;
      }
      delete(fs, staged.get());
      Staging.removePointers(fs, pointer.get().key(), staged.get());
    }
    Lookups.discard(fs, entry.path().text());
  }

  private static void delete(LeaseFs fs, FileStatus entry) {
    fs.delete(entry.path().text(), /* recursive= */ true, /* skipTrash= */ true);
    LOG.info("upload expired path={}", entry.path());
  }

  /** Skips what belongs to another identity or has just been deleted. */
  private static void unlessForeign(Runnable step) {
    Tolerated.run(step, ErrorCode.PERMISSION, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY);
  }
}
