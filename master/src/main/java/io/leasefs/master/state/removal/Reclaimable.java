package io.leasefs.master.state.removal;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.content.ChunkReferences;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.RetainedTable;
import io.leasefs.master.state.inode.RetainedTable.Charge;
import io.leasefs.master.state.inode.RetainedTable.Kind;
import io.leasefs.master.state.lookup.CoreTables;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the chunks that deletions free. A chunk is freed only with the last name of the last file
 * that has it, and a member of a stripe only with all data of that stripe.
 *
 * <p>An instance serves one query, does a bounded amount of work, and must not be kept beyond a
 * read of the state.
 */
public final class Reclaimable {
  /** A query stops after visiting this many inodes and references, or twice as many at most. */
  private static final int MAX_VISITS = 4_096;

  /**
   * Chunks that are freed together.
   *
   * @param deletions the ordinals of the trash entries that must all be evicted for that
   */
  public record Group(Set<Long> deletions, List<ChunkEntry> chunks) {}

  /** A position in the order of eviction. */
  public record Cursor(boolean shortLived, long ordinal) {
    public static final Cursor START = new Cursor(/* shortLived= */ true, 0);
  }

  /**
   * Some groups, in the order of eviction. A chunk may be in groups of several pages.
   *
   * @param next null at the end of the trash
   */
  public record Page(List<Group> groups, @Nullable Cursor next) {}

  private final CoreTables core;
  private final ChunkReferences references;
  private final Set<ChunkHandle> seen = new HashSet<>();
  private int visits;

  Reclaimable(CoreTables core) {
    this.core = core;
    this.references = new ChunkReferences(core);
  }

  /** What the eviction of the entries from this position on would free. */
  public Page byEviction(Cursor from) {
    Inode.Directory root = core.lookup.root();
    Charge start = new Charge(root, root, Kind.EXPENDABLE, from.ordinal, from.shortLived, 0);
    List<Group> groups = new ArrayList<>();
    for (Charge charge : core.tree.retained.evictable().tailSet(start)) {
      if (visits >= MAX_VISITS) {
        return new Page(groups, new Cursor(charge.shortLived(), charge.ordinal()));
      }
      groups.addAll(groupsBelow(charge.root()));
    }
    return new Page(groups, null);
  }

  /**
   * The chunks that will be freed without any eviction; empty if there are too many to list.
   *
   * @param isPurgedSoon is asked about the inode of each tree that awaits its purge
   */
  public Optional<List<ChunkEntry>> byPurge(LongPredicate isPurgedSoon) {
    List<ChunkEntry> chunks = new ArrayList<>();
    for (Inode top : core.deleted.pendingDeletion) {
      visits++;
      if (isPurgedSoon.test(top.id)) {
        groupsBelow(top).stream()
            .filter(group -> group.deletions().isEmpty())
            .forEach(group -> chunks.addAll(group.chunks()));
      }
      if (visits >= MAX_VISITS) {
        return Optional.empty();
      }
    }
    return Optional.of(chunks);
  }

  /** The length of all files that await their purge. No disk gets more than that from them. */
  public long purgingBytes() {
    return RetainedTable.bytes(core.lookup.root(), Kind.PURGING);
  }

  /** Examines only the beginning of a very large file or tree. */
  private List<Group> groupsBelow(Inode top) {
    int limit = visits + MAX_VISITS;
    List<Group> groups = new ArrayList<>();
    Traverser<Inode> walk =
        Traverser.forTree(inode ->
            inode instanceof Inode.Directory directory ? directory.children : List.<Inode>of());
    for (Inode inode : Iterables.limit(walk.depthFirstPreOrder(top), MAX_VISITS)) {
      visits++;
      if (inode.named() instanceof Inode.File file) {
        for (int i = 0; i < file.chunks.size() && visits < limit; i++) {
          groupOf(file.chunks.get(i)).ifPresent(groups::add);
        }
      }
    }
    return groups;
  }

  private Optional<Group> groupOf(ChunkHandle chunk) {
    visits++;
    if (chunk.isHole() || seen.contains(chunk)) {
      return Optional.empty();
    }
    List<ChunkHandle> together =
        core.chunks.stripes().of(chunk).map(Stripe::members).orElse(List.of(chunk));
    seen.addAll(together);
    List<ChunkEntry> chunks = together.stream().map(core.chunks::get).toList();
    Set<Long> deletions = new TreeSet<>();
    for (ChunkEntry entry : chunks) {
      List<ChunkReference> all = references.of(entry);
      visits += all.size();
      if (!all.stream().allMatch(reference -> canGo(reference, deletions))) {
        return Optional.empty();
      }
    }
    return Optional.of(new Group(deletions, chunks));
  }

  /** Whether each name of the file is deleted or expendable. Adds the ordinals of the latter. */
  private boolean canGo(ChunkReference reference, Collection<Long> deletions) {
    for (Inode name : core.tree.links.entries(core.lookup.known(reference.file().value()))) {
      Inode top = name;
      while (top.parent != null) {
        top = top.parent;
      }
      Charge charge = core.tree.retained.of(top);
      if (charge != null && charge.kind() == Kind.EXPENDABLE) {
        deletions.add(charge.ordinal());
      } else if (!core.deleted.pendingDeletion.contains(top)) {
        return false;
      }
    }
    return true;
  }
}
