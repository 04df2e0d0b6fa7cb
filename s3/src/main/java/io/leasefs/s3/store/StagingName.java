package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileStatus;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Names the entries that the gateway keeps in a bucket's directory, where its quota and permissions
 * apply: a directory for each multipart upload, and a file for each object about to be renamed.
 */
final class StagingName {
  static final String PREFIX = ".leasefs-s3-";

  /** Sorts after all staging names. */
  static final String END = PREFIX + "~";

  private static final Pattern ID = Pattern.compile("[0-9a-f]{27}");
  private static final SecureRandom RANDOM = new SecureRandom();

  private StagingName() {}

  /** Ids sort by their time of creation. */
  static String newId() {
    return HexFormat.of().toHexDigits(System.currentTimeMillis(), 11)
        + HexFormat.of().toHexDigits(RANDOM.nextLong());
  }

  static boolean isId(String id) {
    return ID.matcher(id).matches();
  }

  static String path(Bucket bucket, String id) {
    return bucket.child(PREFIX + id);
  }

  static String idOf(FileStatus entry) {
    return entry.path().name().substring(PREFIX.length());
  }

  /** Lists the staging entries of a bucket without reading its other entries. */
  static List<FileStatus> list(LeaseFs fs, Bucket bucket) {
    List<FileStatus> found = new ArrayList<>();
    for (String after = PREFIX; ; after = found.getLast().path().name()) {
      List<FileStatus> page = fs.list(bucket.path(), after, 100);
      for (FileStatus entry : page) {
        if (!entry.path().name().startsWith(PREFIX)) {
          return found;
        }
        found.add(entry);
      }
      if (page.isEmpty()) {
        return found;
      }
    }
  }
}
