package io.leasefs.cli.transfer;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;

/** Remembers what the directories that receive copies pass on to them. Thread-safe; blocks. */
final class TargetDirectories {
  private static final int MAX_DIRECTORIES = 1_000;

  record Inheritance(boolean hasDefaultAcl, FileDefaults fileDefaults, String group) {}

  private final LeaseFs client;
  private final Cache<FilePath, Inheritance> known =
      CacheBuilder.newBuilder().maximumSize(MAX_DIRECTORIES).build();

  TargetDirectories(LeaseFs client) {
    this.client = client;
  }

  /**
   * A directory that has yet to be created will inherit from its parent. If it is out of reach, the
   * copy itself reports that.
   */
  Inheritance of(FilePath directory) {
    Inheritance inheritance = known.getIfPresent(directory);
    if (inheritance == null) {
      inheritance =
          Tolerated.get(
                  () -> client.stat(directory.text()),
                  ErrorCode.NOT_FOUND,
                  ErrorCode.NOT_A_DIRECTORY,
                  ErrorCode.PERMISSION)
              .map(found ->
                  new Inheritance(
                      !found.acl().defaults().isEmpty(), found.fileDefaults(), found.group()))
              .orElseGet(() ->
                  directory.isRoot()
                      ? new Inheritance(/* hasDefaultAcl= */ false, FileDefaults.NONE, "")
                      : of(directory.parent()));
      known.put(directory, inheritance);
    }
    return inheritance;
  }
}
