package io.leasefs.s3.store;

import com.google.common.collect.AbstractIterator;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Names the entries that the gateway keeps for unfinished work. Listings leave them out. */
final class StagingName {
  static final String PREFIX = FilePath.S3_STAGING_PREFIX;

  private static final int PAGE = 100;
  private static final String NEW_DIRECTORY = PREFIX + "new-";
  private static final String POINTER = PREFIX + "moved-";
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

  static String path(FilePath directory, String id) {
    return directory.child(PREFIX + id).text();
  }

  /** The path of an empty directory that is about to be renamed. */
  static String newDirectory(FilePath parent) {
    return parent.child(NEW_DIRECTORY + newId()).text();
  }

  /** The path of a {@link StagingPointer}. */
  static String pointer(FilePath directory, String id) {
    return directory.child(POINTER + id).text();
  }

  static boolean isPointer(FileStatus entry) {
    return entry.path().name().startsWith(POINTER);
  }

  static boolean isNewDirectory(FileStatus entry) {
    return entry.path().name().startsWith(NEW_DIRECTORY);
  }

  static boolean isStaging(FileStatus entry) {
    return entry.path().name().startsWith(PREFIX);
  }

  static String idOf(FileStatus entry) {
    return entry.path().name().substring(PREFIX.length());
  }

  /** Lists the staging entries of a directory without reading its other entries. */
  static Iterator<FileStatus> list(LeaseFs fs, String directory) {
    return new AbstractIterator<>() {
      private Iterator<FileStatus> page = Collections.emptyIterator();
      private String after = PREFIX;

      @Override
      protected @Nullable FileStatus computeNext() {
        if (!page.hasNext()) {
          page =
              Lookups.ifPresent(() -> fs.list(directory, after, PAGE)).orElse(List.of()).iterator();
        }
        FileStatus entry = page.hasNext() ? page.next() : null;
        if (entry == null || !isStaging(entry)) {
          return endOfData();
        }
        after = entry.path().name();
        return entry;
      }
    };
  }
}
