package io.leasefs.master.state.reads;

import io.leasefs.common.api.SpaceUsage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the stored bytes that the totals of a tree lack, because they count for an original in the
 * trash. They go to the first copy or hard link outside the trash and the snapshots, as in {@link
 * ChunkUses}. It must not be kept beyond the read of the state.
 */
final class TrashedOriginals {
  private final Map<Long, Optional<Inode>> firstNames = new HashMap<>();
  private final Namespace namespace;

  TrashedOriginals(Namespace namespace) {
    this.namespace = namespace;
  }

  /** Returns 0 for a tree that is too large to search in one request. */
  long storedBytes(Inode top) {
    if (namespace.trash.size() + namespace.trash.keptCount() == 0
        || !SpaceUsage.isSearched(namespace.usage(top))
        || namespace.snapshots.isReadOnly(top)) {
      return 0;
    }
    long total = 0;
    Deque<Inode> todo = new ArrayDeque<>(List.of(top));
    while (!todo.isEmpty()) {
      switch (todo.removeLast()) {
        case Inode.Directory directory -> {
          if (!directory.holdsSnapshots()) {
            directory.children.forEach(todo::add);
          }
        }
        case Inode.Link link -> total += storedBytes(link, link.file);
        case Inode.File file -> total += storedBytes(file, file);
      }
    }
    return total;
  }

  private long storedBytes(Inode name, Inode.File file) {
    long total = 0;
    for (int i = 0; i < file.chunks.size(); i++) {
      ChunkHandle chunk = file.chunks.get(i);
      ChunkReference position = file.position(i);
      boolean counted = namespace.chunks.isOwner(chunk, position) && name == file;
      if (!chunk.isHole() && !counted && takesOver(name, position, namespace.chunks.get(chunk))) {
        total += namespace.chunks.usage(chunk).storedBytes();
      }
    }
    return total;
  }

  private boolean takesOver(Inode name, ChunkReference position, ChunkEntry chunk) {
    if (!chunk.hasOwner()
        || ChunkUses.kindOf(namespace, names(chunk.owner()).getFirst()) != ChunkUses.Kind.TRASH) {
      return false;
    }
    for (ChunkReference reference : namespace.references.of(chunk)) {
      Optional<Inode> first =
          firstNames.computeIfAbsent(reference.file().value(), _ -> firstName(reference));
      if (first.isPresent()) {
        return reference.equals(position) && first.get() == name;
      }
    }
    return false;
  }

  private Optional<Inode> firstName(ChunkReference reference) {
    return names(reference).stream()
        .filter(name -> ChunkUses.kindOf(namespace, name) == ChunkUses.Kind.FILE)
        .findFirst();
  }

  private List<Inode> names(ChunkReference reference) {
    return namespace.tree.links.entries(namespace.lookup.known(reference.file().value()));
  }
}
