package io.leasefs.cli.transfer;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/** Tells what gives a copy the owner and group of its source. Thread-safe; blocks. */
final class CopiedOwners {
  private static final int MAX_DIRECTORIES = 1_000;

  private final LeaseFs client;
  private final String caller;
  private final Cache<FilePath, String> groups =
      CacheBuilder.newBuilder().maximumSize(MAX_DIRECTORIES).build();

  /** {@code caller} owns new entries, and is empty without secure mode. */
  CopiedOwners(LeaseFs client, String caller) {
    this.client = client;
    this.caller = caller;
  }

  /** Empty if a new entry at this path gets that owner and group anyway. */
  List<PathChange> forNew(FilePath path, TreeEntry.Owner wanted) {
    return changes(new TreeEntry.Owner(caller, groupOf(path.parent())), wanted);
  }

  static List<PathChange> changes(TreeEntry.Owner present, TreeEntry.Owner wanted) {
    return present.equals(wanted)
        ? List.of()
        : List.of(new PathChange.SetOwner(Optional.of(wanted.user()), Optional.of(wanted.group())));
  }

  /** A directory that has yet to be created will get the group of its parent. */
  private String groupOf(FilePath directory) {
    String group = groups.getIfPresent(directory);
    if (group == null) {
      group =
          client
              .find(directory.text())
              .map(FileStatus::group)
              .orElseGet(() -> directory.isRoot() ? "" : groupOf(directory.parent()));
      groups.put(directory, group);
    }
    return group;
  }
}
