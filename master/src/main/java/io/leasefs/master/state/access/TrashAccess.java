package io.leasefs.master.state.access;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.trash.Trash;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a caller may see in the trash: what it has removed or owns, and what it may list in
 * such a directory. The former ancestors must let it in. Whatever it may not see is not found.
 */
public final class TrashAccess {
  private final FileAccess access;
  private final InodeLookup lookup;

  public TrashAccess(FileAccess access) {
    this.access = access;
    this.lookup = access.core.lookup;
  }

  /** Whether the caller made the removal or is an administrator. */
  public boolean isOwn(Trash.Entry entry) {
    return access.isUnrestricted() || access.is(entry.user());
  }

  /** The directory entry that had this path when the trash entry was made. */
  public @Nullable Inode find(Trash.Entry entry, FilePath path) {
    if (!path.isWithin(entry.path())) {
      return null;
    }
    Inode at = lookup.known(entry.inode());
    if (entry.isKept()) {
      return path.equals(entry.path()) && !entry.isMarker() && access.maySee(entry) ? at : null;
    }
    if (path.equals(entry.path())) {
      return isOwn(entry) || access.mayReach(at, at.named()) ? at : null;
    }
    List<String> names = path.names();
    for (String name : names.subList(entry.path().names().size(), names.size())) {
      at = Inode.listedChild(at, name);
    }
    return at != null && mayReach(at) ? at : null;
  }

  public Inode require(long ordinal, FilePath path) {
    Trash.Entry entry = access.core.trash.withOrdinal(ordinal);
    Inode inode = entry == null ? null : find(entry, path);
    if (inode == null) {
      throw notInTrash(path);
    }
    return inode;
  }

  /** The trash entry with this ordinal, which must be that of this path. */
  public Trash.Entry requireEntry(long ordinal, FilePath path) {
    Trash.Entry entry = access.core.trash.withOrdinal(ordinal);
    if (entry == null || !entry.path().equals(path) || find(entry, path) == null) {
      throw notInTrash(path);
    }
    return entry;
  }

  /** Whether the caller may reach an entry in the trash, as the owner of it or of a tree above. */
  public boolean mayReach(Inode entry) {
    if (access.isUnrestricted()) {
      return true;
    }
    Inode owned = entry;
    while (owned.parent != null && !access.owns(owned)) {
      owned = owned.parent;
    }
    return access.mayReach(entry, owned.named());
  }

  public static FilePath checkNamed(FilePath path) {
    if (path.anchor().isPresent()) {
      throw LeaseFsException.at(
          path.text(), ErrorCode.INVALID_PATH, "versions are found by name, not by id");
    }
    return path;
  }

  private static LeaseFsException notInTrash(FilePath path) {
    return LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "not in the trash");
  }
}
