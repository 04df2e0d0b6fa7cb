package io.leasefs.master.state.removal;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.trash.KeptEntries;
import io.leasefs.master.state.trash.Trash;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the versions of one key. It must not be kept beyond a change of the state. */
public final class VersionedKey {
  /**
   * One version or marker.
   *
   * @param entry for an implied marker, this and {@code old} are those of the version below it
   * @param old null for the live file
   */
  public record Version(Inode entry, Trash.@Nullable Entry old, VersionId id, boolean latest) {
    public boolean isMarker() {
      return id.isImplied() || (old != null && old.isMarker());
    }
  }

  public final FilePath path;

  /** The last directory on the way to the key that exists. */
  final Inode.Directory directory;

  /** Whatever has the key's path in the tree. */
  final @Nullable Inode occupant;

  /** The occupant, if it is a regular file. */
  public final @Nullable Inode live;

  private final CoreTables core;
  private final KeptEntries kept;

  VersionedKey(CoreTables core, FilePath path) {
    this.core = core;
    this.kept = core.trash.kept;
    this.path = path;
    Inode.Directory last = core.lookup.root();
    Inode at = last;
    for (String name : path.names()) {
      if (!(at instanceof Inode.Directory next)) {
        at = null;
        break;
      }
      last = next;
      at = Inode.listedChild(next, name);
    }
    directory = last;
    occupant = at;
    live = at != null && at.isRegularFile() ? at : null;
  }

  /** The version with this id, or else the latest, if the caller may see it. */
  public @Nullable Version find(Optional<VersionId> id, FileAccess access) {
    Version found = id.isPresent() ? withId(id.get()) : latest();
    return found == null || found.old == null || access.maySee(found.old) ? found : null;
  }

  @Nullable Version withId(VersionId id) {
    Version latest = latest();
    if (latest == null || latest.id.equals(id)) {
      return latest;
    }
    if (id.isImplied()) {
      return null;
    }
    if (live != null && core.versionNumbers.idOf(live.named()).equals(id)) {
      return latest;
    }
    Trash.Entry old =
        id.isNull() ? kept.nullVersion(path) : entryWith(id.file().orElseThrow().value());
    return old == null ? null : of(old);
  }

  public @Nullable Version latest() {
    if (live != null) {
      Inode file = live.named();
      VersionId id = file.attributes.named() ? core.versionNumbers.idOf(file) : VersionId.NULL;
      return new Version(live, null, id, /* latest= */ true);
    }
    Trash.Entry newest = newestBelow(Long.MAX_VALUE);
    if (newest == null) {
      return null;
    }
    Inode entry = core.lookup.known(newest.inode());
    return newest.isMarker()
        ? of(newest)
        : new Version(
            entry,
            newest,
            VersionId.impliedAbove(new FileId(core.versionNumbers.of(entry.named()))),
            /* latest= */ true);
  }

  public Version of(Trash.Entry old) {
    Inode entry = core.lookup.known(old.inode());
    // The rename of a directory can put a second null version at a key.
    boolean isNull =
        !old.requireKept().named() && (live == null || live.named().attributes.named());
    return new Version(
        entry,
        old,
        isNull ? VersionId.NULL : core.versionNumbers.idOf(entry.named()),
        live == null && old.isMarker() && kept.newerThan(old) == null);
  }

  /** Whether this is an old file of that age. It visits at most a step of newer versions. */
  boolean hasAge(Version version, PathChange.DeleteVersion.Age age) {
    Trash.Entry at = version.old;
    if (at == null || version.isMarker() || at.deletedMillis() != age.replacedMillis()) {
      return false;
    }
    for (int left = Math.min(age.minNewer(), Trash.STEP); at != null && left > 0; left--) {
      at = kept.newerThan(at);
    }
    return at != null && !of(at).latest;
  }

  public Trash.@Nullable Entry newestBelow(long ordinal) {
    return Iterables.getFirst(kept.at(path, ordinal), null);
  }

  /** The old version that is a file with this version number, or one of that file's names. */
  Trash.@Nullable Entry entryWith(long number) {
    for (long id : core.versionNumbers.filesWith(number)) {
      Inode file = core.inodes.get(id);
      for (Inode name : file == null ? List.<Inode>of() : core.tree.links.entries(file)) {
        Trash.Entry old = core.trash.ofInode(name.id);
        if (old != null && old.isKept() && old.path().equals(path) && name.named() == file) {
          return old;
        }
      }
    }
    return null;
  }
}
