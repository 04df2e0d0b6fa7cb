package io.leasefs.csi.volume;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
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
  /** Two changes for each must fit in one atomic group. */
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
        if (!tryChange(batch)) {
          batch.forEach(entry -> tryChange(List.of(entry)));
        }
      }
    }
  }

  private boolean needsChange(FileStatus entry) {
    return !entry.isSymlink() && !(entry.group().equals(group) && entry.mode() == mode(entry));
  }

  /** Returns false if one of the entries has been deleted. */
  private boolean tryChange(List<FileStatus> entries) {
    return Tolerated.run(
        () -> fs.apply(entries.stream().flatMap(this::changes).toList()), ErrorCode.NOT_FOUND);
  }

  private Stream<PathChange.At> changes(FileStatus entry) {
    FilePath path = FilePath.ofId(entry.id());
    return Stream.of(
        new PathChange.SetOwner(Optional.empty(), Optional.of(group)).at(path),
        new PathChange.SetAttributes(Optional.empty(), Optional.of(mode(entry)), Optional.empty())
            .at(path));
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
