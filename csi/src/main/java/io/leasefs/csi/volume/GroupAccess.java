package io.leasefs.csi.volume;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives a group the files of a tree, as the kubelet does with the policy OnRootMismatch.
 *
 * <p>Pods may change the tree meanwhile. Entries are addressed by id, so that no rename or symbolic
 * link can redirect a change.
 */
final class GroupAccess {
  /** Two changes for each must fit in one atomic group. An entry with an ACL goes alone. */
  private static final int BATCH_ENTRIES = 200;

  private static final int DIRECTORY_BITS = 02770;
  private static final int FILE_BITS = 0660;
  private static final int SETUID_AND_SETGID = 06000;

  private final LeaseFs fs;
  private final String group;

  GroupAccess(LeaseFs fs, String group) {
    this.fs = fs;
    this.group = group;
  }

  /** The root changes last, so that the next call completes an interrupted one. */
  void grant(FileStatus root) {
    if (needsChange(root)) {
      Iterable<FileStatus> entries = Traverser.forTree(this::children).depthFirstPostOrder(root);
      for (List<FileStatus> batch :
          Iterables.partition(Iterables.filter(entries, this::needsChange), BATCH_ENTRIES)) {
        if (batch.stream().anyMatch(GroupAccess::hasAcl) || !tryChange(batch)) {
          batch.forEach(entry -> tryChange(List.of(entry)));
        }
      }
    }
  }

  private boolean needsChange(FileStatus entry) {
    return !entry.isSymlink()
        && !(entry.group().equals(group) && entry.mode() == mode(entry) && isGranted(entry));
  }

  private static boolean hasAcl(FileStatus entry) {
    return !entry.acl().access().isEmpty();
  }

  /** Whether the owning group has its permissions, and not only the mask of an ACL. */
  private static boolean isGranted(FileStatus entry) {
    int bits = entry.isDirectory() ? DIRECTORY_BITS : FILE_BITS;
    return (entry.acl().modeWithoutEntries(entry.mode()) & bits) == bits;
  }

  /** Returns false if one of the entries has been deleted. */
  private boolean tryChange(List<FileStatus> entries) {
    return Tolerated.run(
        () -> fs.apply(entries.stream().flatMap(this::changes).toList()), ErrorCode.NOT_FOUND);
  }

  private Stream<PathChange.At> changes(FileStatus entry) {
    FilePath path = FilePath.ofId(entry.id());
    List<PathChange> changes = new ArrayList<>();
    changes.add(new PathChange.SetOwner(Optional.empty(), Optional.of(group)));
    if (hasAcl(entry)) {
      changes.add(new PathChange.SetAcl(Optional.of(entries(entry)), Optional.empty()));
    }
    changes.add(
        new PathChange.SetAttributes(Optional.empty(), Optional.of(mode(entry)), Optional.empty()));
    return changes.stream().map(change -> change.at(path));
  }

  /** The mask grows, so named users and groups keep only what the old mask has left them. */
  private static List<AclEntry> entries(FileStatus entry) {
    int mask = Acl.maskOf(entry.acl().access());
    int granted = ((entry.isDirectory() ? DIRECTORY_BITS : FILE_BITS) >> 3) & FileMode.ALL;
    List<AclEntry> entries = new ArrayList<>();
    for (AclEntry old : entry.acl().access()) {
      int bits = old.permissions() & (old.kind().isMasked() ? mask : FileMode.ALL);
      entries.add(old.withPermissions(old.kind() == Kind.OWNING_GROUP ? bits | granted : bits));
    }
    return entries;
  }

  private Iterable<FileStatus> children(FileStatus entry) {
    return !entry.isDirectory()
        ? List.of()
        : () ->
            Stream.iterate(
                    page(entry, ""),
                    page -> !page.isEmpty(),
                    page -> page(entry, page.getLast().path().name()))
                .flatMap(List::stream)
                .iterator();
  }

  private List<FileStatus> page(FileStatus directory, String after) {
    String path = FilePath.ofId(directory.id()).text();
    return Tolerated.get(() -> fs.list(path, after, BATCH_ENTRIES), ErrorCode.NOT_FOUND)
        .orElse(List.of());
  }

  /** As after chown, a program no longer runs with the rights of its owner or group. */
  private static int mode(FileStatus entry) {
    return entry.isDirectory()
        ? entry.mode() | DIRECTORY_BITS
        : (entry.mode() | FILE_BITS) & ~SETUID_AND_SETGID;
  }
}
