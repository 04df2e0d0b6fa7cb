package io.leasefs.s3.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileStatus;
import java.time.Duration;
import java.util.Optional;

/**
 * Remembers the directories in which one identity has stored objects. A hint may be out of date, so
 * the master must check whatever is concluded from it. Thread-safe.
 */
final class DirectoryHints {
  private static final int MAX_BYTES = 1 << 20;
  private static final int STATUS_BYTES = 400;

  private final LeaseFs fs;
  private final Cache<String, FileStatus> known =
      CacheBuilder.newBuilder()
          .maximumWeight(MAX_BYTES)
          .weigher((String path, FileStatus it) ->
              STATUS_BYTES
                  + path.length()
                  + it.acl().sizeBytes()
                  + it.details().xattrs().sizeBytes())
          .expireAfterWrite(Duration.ofMinutes(10))
          .build();

  DirectoryHints(LeaseFs fs) {
    this.fs = fs;
  }

  /** Like {@link Lookups#find}, but a directory may be as it was earlier. */
  Optional<FileStatus> find(String path) {
    return Optional.ofNullable(known.getIfPresent(path)).or(() -> lookUp(path));
  }

  void forget(FileStatus directory) {
    known.invalidate(directory.path().text());
  }

  /** The master refuses a put that lacks a file default, but not one that has a former default. */
  private Optional<FileStatus> lookUp(String path) {
    Optional<FileStatus> found = Lookups.find(fs, path);
    found
        .filter(it -> it.isDirectory() && it.fileDefaults().isEmpty())
        .ifPresent(directory -> known.put(path, directory));
    return found;
  }
}
