package io.leasefs.master.state.inode;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The names of the files that have hard links, oldest first. A checkpoint has only the links. A
 * copy that snapshots share counts as linked too: it has a name in each of them.
 */
public final class LinkTable {
  private final Map<Long, List<Inode>> byFile = new TreeMap<>();
  private final SharedEntries shared;

  LinkTable(SharedEntries shared) {
    this.shared = shared;
  }

  public boolean isLinked(Inode inode) {
    return inode.parent == null && links(inode) != null;
  }

  /** The links of a linked file, including deleted ones. Any other inode is its own entry. */
  public List<Inode> entries(Inode inode) {
    List<Inode> links = inode.parent == null ? links(inode) : null;
    return links == null ? List.of(inode) : links;
  }

  private @Nullable List<Inode> links(Inode inode) {
    List<Inode> live = byFile.get(inode.id);
    return live != null ? live : shared.names(inode);
  }

  /** Whether the inode has several names, including deleted ones that are not yet purged. */
  public boolean hasSeveralNames(Inode inode) {
    return isLinked(inode) && entries(inode).size() > 1;
  }

  /** Whether the entry is the one under which its file's replicas are counted. */
  public boolean isFirst(Inode entry) {
    return entries(entry.named()).getFirst().id == entry.id;
  }

  /** Whether the inode is the other one, or has a name below it. */
  public boolean isWithin(Inode inode, Inode top) {
    return isLinked(inode)
        ? inode == top.named() || entries(inode).stream().anyMatch(link -> link.isWithin(top))
        : inode.isWithin(top);
  }

  void add(Inode.Link link) {
    byFile.computeIfAbsent(link.file.id, _ -> new ArrayList<>(2)).add(link);
  }

  void remove(Inode.Link link) {
    List<Inode> links = Objects.requireNonNull(byFile.get(link.file.id));
    links.remove(link);
    if (links.isEmpty()) {
      byFile.remove(link.file.id);
    }
  }

  public int fileCount() {
    return byFile.size();
  }

  public void invariant(InodeTable inodes) {
    byFile.forEach((file, links) -> {
      long previous = file;
      for (Inode link : links) {
        if (link.id <= previous
            || inodes.get(link.id) != link
            || inodes.get(file) != link.named()
            || link.named().parent != null) {
          throw new IllegalStateException("file " + file + ": wrong link " + link.id);
        }
        previous = link.id;
      }
    });
  }
}
