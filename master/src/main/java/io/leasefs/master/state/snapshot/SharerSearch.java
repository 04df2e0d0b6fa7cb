package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.SharerPage;
import io.leasefs.common.api.SnapshotApi.SharerQuery;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.inode.ChunkList;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Builds one page of {@link SnapshotApi#findSharers}. */
final class SharerSearch {
  private static final int MAX_VISITS = 16_384;
  private static final int MAX_FILES = 128;

  /** The place of a chunk in a file of one snapshot. */
  private record Holder(Inode.Directory root, long origin, int index) {}

  /** A file in the snapshot with this root. */
  private record Version(long root, long origin) {}

  private final Set<Version> excluded = new HashSet<>();
  private final Namespace namespace;
  private final Optional<Inode.Directory> fromRoot;
  private final Inode.Directory toRoot;
  private boolean namedByOthers;
  private long visits;

  SharerSearch(Namespace namespace, Optional<Inode.Directory> fromRoot, Inode.Directory toRoot) {
    this.namespace = namespace;
    this.fromRoot = fromRoot;
    this.toRoot = toRoot;
  }

  SharerPage page(SharerQuery query) {
    int firstIndex = query.firstIndex();
    if (firstIndex < 0) {
      throw LeaseFsException.invalid("negative chunk index: " + firstIndex);
    }
    if (query.excluded().size() > SharerQuery.MAX_EXCLUDED) {
      throw LeaseFsException.invalid("too many excluded files: " + query.excluded().size());
    }
    query.excluded().forEach(this::exclude);
    FilePath path = namespace.lookup.pathOf(toRoot);
    for (String name : new FilePath("/" + query.path()).names()) {
      path = path.child(name);
    }
    Inode.File file = namespace.lookup.requireFile(path);
    long origin = namespace.shared.origin(file);
    Set<FilePath> found = new LinkedHashSet<>();
    // The last file that was found usually has the following chunks too.
    ChunkList last = ChunkList.empty();
    int shift = 0;
    for (int index = firstIndex; index < file.chunks.size(); index++) {
      if (visits++ >= MAX_VISITS || found.size() >= MAX_FILES) {
        return new SharerPage(List.copyOf(found), namedByOthers, index);
      }
      ChunkHandle chunk = file.chunks.get(index);
      if (chunk.isHole()
          || (index + shift < last.size() && last.get(index + shift).equals(chunk))) {
        continue;
      }
      Holder holder = choose(chunk, origin).orElse(null);
      if (holder != null) {
        Inode entry = namespace.shared.namesIn(holder.root(), holder.origin()).getFirst();
        found.add(namespace.lookup.pathOf(entry));
        last = ((Inode.File) entry.named()).chunks;
        shift = holder.index() - index;
      }
    }
    return new SharerPage(List.copyOf(found), namedByOthers, 0);
  }

  private void exclude(FilePath path) {
    Inode.Directory root =
        fromRoot.filter(from -> path.isWithin(namespace.lookup.pathOf(from))).orElse(toRoot);
    excluded.add(new Version(root.id, namespace.shared.origin(namespace.lookup.requireFile(path))));
  }

  /** A clone can lose its end but not its beginning, so an early place is the most useful. */
  private Optional<Holder> choose(ChunkHandle chunk, long origin) {
    List<ChunkReference> references = namespace.references.of(namespace.chunks.get(chunk));
    visits += references.size();
    Comparator<Holder> oldest = Comparator.comparingLong(Holder::origin);
    List<Holder> before = fromRoot.map(root -> holders(references, root)).orElse(List.of());
    if (!before.isEmpty()) {
      return before.stream().min(Comparator.comparingInt(Holder::index).thenComparing(oldest));
    }
    List<Holder> now = holders(references, toRoot);
    Optional<Holder> older = now.stream().filter(one -> one.origin() < origin).min(oldest);
    namedByOthers |= older.isEmpty() && now.stream().anyMatch(one -> one.origin() > origin);
    return older;
  }

  private List<Holder> holders(List<ChunkReference> references, Inode.Directory root) {
    List<Holder> holders = new ArrayList<>();
    for (ChunkReference one : references) {
      namespace
          .shared
          .originIn(root, one.file())
          .ifPresent(origin -> holders.add(new Holder(root, origin, one.index())));
    }
    holders.removeIf(holder -> excluded.contains(new Version(root.id, holder.origin())));
    return holders;
  }
}
