package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.util.Iterator;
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
      unlessForeign(
          () -> {
            Iterator<FileStatus> entries = Staging.search(fs, bucket, "").entries(fs);
            while (entries.hasNext()) {
              FileStatus entry = entries.next();
              if (Math.max(entry.createdMillis(), entry.modifiedMillis())
                  < unchangedSince.toEpochMilli()) {
                unlessForeign(() -> expire(fs, entry));
              }
            }
          });
    }
  }

  private static void expire(LeaseFs fs, FileStatus entry) {
    fs.delete(entry.path().text(), true, true);
    LOG.info("upload expired path={}", entry.path());
  }

  /** Skips what belongs to another identity or has just been deleted. */
  private static void unlessForeign(Runnable step) {
    Tolerated.run(step, ErrorCode.PERMISSION, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY);
  }
}
