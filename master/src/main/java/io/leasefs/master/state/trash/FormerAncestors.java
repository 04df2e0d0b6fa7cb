package io.leasefs.master.state.trash;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileMode;
import io.leasefs.master.state.format.ModeCodec;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the directories that were above each deleted file or tree, so that they keep protecting
 * it until it is restored or purged.
 */
public final class FormerAncestors {
  public static final int GROUP_AND_OTHERS = 077;
  private static final int SEARCH_BY_GROUP_AND_OTHERS = 011;
  private static final int SEARCHABLE_BY_ALL = 0111;

  /**
   * The place of one deleted inode.
   *
   * @param parent the id of its directory, which may have been purged since
   * @param restricted the attributes, at the time of the deletion, of the ancestors that not
   *     everyone could search, from the parent upwards. If some users could search one of the
   *     ancestors but not list it, these are all ancestors, so that each has a known depth.
   */
  public record Entry(long inode, long parent, List<InodeAttributes> restricted) {
    /** The recorded ancestors with these depths. The root has depth 0. */
    public List<InodeAttributes> between(int fromDepth, int toDepth) {
      int end = Math.clamp(toDepth + 1L, 0, restricted.size());
      return restricted.reversed().subList(Math.min(fromDepth, end), end);
    }
  }

  private final NavigableMap<Long, Entry> entries = new TreeMap<>();
  private final Interner<List<InodeAttributes>> lists = Interners.newWeakInterner();
  private final BooleanSupplier recordsHidden;

  public FormerAncestors(BooleanSupplier recordsHidden) {
    this.recordsHidden = recordsHidden;
  }

  /** Call when the inode is deleted from this directory. */
  public void add(Inode inode, Inode.Directory parent) {
    List<InodeAttributes> all = new ArrayList<>();
    for (Inode.Directory at = parent; at != null; at = at.parent) {
      all.add(at.attributes);
    }
    boolean hidden =
        recordsHidden.getAsBoolean() && all.stream().anyMatch(FormerAncestors::hidesNames);
    put(
        inode.id,
        parent.id,
        hidden
            ? List.copyOf(all)
            : all.stream()
                .filter(one -> (one.narrowedMode() & SEARCHABLE_BY_ALL) != SEARCHABLE_BY_ALL)
                .distinct()
                .toList());
  }

  /** Whether anybody may search the directory but not list it. */
  public static boolean hidesNames(InodeAttributes directory) {
    return directory.acl().accessOr(directory.mode()).stream()
        .anyMatch(entry ->
            (entry.permissions() & (FileMode.READ | FileMode.EXECUTE)) == FileMode.EXECUTE);
  }

  private void put(long inode, long parent, List<InodeAttributes> restricted) {
    entries.put(inode, new Entry(inode, parent, lists.intern(restricted)));
  }

  /** Protects a file like the deleted entry or tree that had its last name. */
  public void inherit(Inode file, Inode link) {
    if (link.parent != null) {
      add(file, link.parent);
    }
    Entry outer = of(link.top());
    Entry inner = of(file);
    if (outer != null) {
      Set<InodeAttributes> restricted = new LinkedHashSet<>(outer.restricted);
      if (inner != null) {
        restricted.addAll(inner.restricted);
      }
      put(file.id, outer.parent, List.copyOf(restricted));
    }
  }

  /** Protects a copy like the deleted inode that it was made of. */
  public void copy(Inode deleted, Inode copy) {
    Entry entry = of(deleted);
    if (entry != null) {
      put(copy.id, entry.parent, entry.restricted);
    }
  }

  public void remove(Inode inode) {
    entries.remove(inode.id);
  }

  /** Null if the inode never had a place, or was deleted before checkpoint format 7. */
  public @Nullable Entry of(Inode inode) {
    return entries.get(inode.id);
  }

  /** Whether the way to a directory keeps out everyone whom the former ones kept out. */
  public static boolean keepsOut(
      Inode.Directory directory, Collection<InodeAttributes> former, String owner) {
    List<InodeAttributes> open = new ArrayList<>(former);
    open.removeIf(
        one -> (one.narrowedMode() & SEARCH_BY_GROUP_AND_OTHERS) == SEARCH_BY_GROUP_AND_OTHERS);
    for (Inode at = directory; at != null && !open.isEmpty(); at = at.parent) {
      InodeAttributes now = at.attributes;
      int search = now.mode() & SEARCH_BY_GROUP_AND_OTHERS;
      open.removeIf(then ->
          (search == 0 || admitsNoMore(now, then))
              && List.of(then.owner(), owner, "").contains(now.owner()));
    }
    return open.isEmpty();
  }

  private static boolean admitsNoMore(InodeAttributes now, InodeAttributes then) {
    return now.group().equals(then.group())
        && Acl.grantsNoMore(
            now.acl().accessOr(now.mode()), then.acl().accessOr(then.mode()), FileMode.EXECUTE);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(entries.values()),
        (sink, entry) -> {
          sink.number(entry.inode);
          sink.number(entry.parent);
          sink.list(entry.restricted, directory -> writeDirectory(sink, directory));
        });
  }

  /** Writes only the attributes that decide about access. */
  public static void writeDirectory(StateSink sink, InodeAttributes directory) {
    ModeCodec.write(sink, directory.mode(), directory.acl());
    sink.text(directory.owner());
    sink.text(directory.group());
  }

  public static InodeAttributes readDirectory(StateSource source, InodeTable inodes) {
    ModeCodec.Permissions permissions = ModeCodec.read(source);
    return inodes.share(
        InodeAttributes.ofDirectory(0)
            .withPermissions(permissions.mode(), permissions.acl())
            .withOwner(source.text(), source.text()));
  }

  public void read(StateSource source, InodeTable inodes) {
    for (long left = source.format() >= 7 ? source.number() : 0; left > 0; left--) {
      long inode = source.number();
      long parent = source.number();
      List<InodeAttributes> restricted = source.list(() -> readDirectory(source, inodes));
      put(inode, parent, List.copyOf(restricted));
    }
  }
}
