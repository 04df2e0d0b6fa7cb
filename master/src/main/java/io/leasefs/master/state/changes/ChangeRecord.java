package io.leasefs.master.state.changes;

import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.FileChange.Cause;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.LostPositions;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One change as the master stores it; see {@link Changes.Change}. It names the directories of its
 * own time, so the rename of a directory is one record.
 *
 * @param place the name that was removed, or else the one that the file has afterwards
 * @param origin the former name of a moved entry
 * @param former the attributes that a directory had before its permissions were changed, or before
 *     its removal if it had no others; see {@link Changes.Change#access}
 * @param amount the ordinal of a removal's trash entry or 0, the id of a replaced content, or else
 *     the {@link #length}
 * @param version the number of a version id, or 0 for the null version
 * @param onlyForFeeds whether the tree has stayed as it was: WRITTEN then stands for the close of a
 *     file, and REMOVED for a new marker or the deletion of an old version
 */
public record ChangeRecord(
    long position,
    long millis,
    Kind kind,
    Cause cause,
    boolean onlyForFeeds,
    long file,
    Shape shape,
    Place place,
    @Nullable Place origin,
    @Nullable InodeAttributes former,
    long amount,
    long version,
    long command) {
  public static final long NO_LENGTH = -1;

  /** A name in a directory. The name is empty for the root, and for a deleted file. */
  @SuppressWarnings("ArrayRecordComponent") // It shares the inode's array, which never changes.
  public record Place(Ancestors ancestors, byte[] name) {}

  /** What the entry was at the time. Checkpoints store the ordinals. */
  public enum Shape {
    FILE,
    SYMLINK,
    EMPTY_DIRECTORY,
    TREE;

    public static Shape of(Inode entry) {
      if (entry instanceof Inode.Directory directory) {
        return directory.children.size() == 0 ? EMPTY_DIRECTORY : TREE;
      }
      return entry.isRegularFile() ? FILE : SYMLINK;
    }
  }

  /** A record that is not stored, and has no details. */
  public static ChangeRecord plain(
      long position, long millis, Kind kind, long file, Shape shape, Place place) {
    return new ChangeRecord(
        position,
        millis,
        kind,
        Cause.ORDINARY,
        /* onlyForFeeds= */ false,
        file,
        shape,
        place,
        null,
        null,
        NO_LENGTH,
        0,
        1);
  }

  public boolean directory() {
    return shape == Shape.EMPTY_DIRECTORY || shape == Shape.TREE;
  }

  /** The file's length if this record shows that its content is whole, or else NO_LENGTH. */
  public long length() {
    return kind == Kind.REMOVED || kind == Kind.REPLACED ? NO_LENGTH : amount;
  }

  public List<Place> places() {
    return origin == null ? List.of(place) : List.of(origin, place);
  }

  /** Tells, by the ids of directories, what a reader does not know without this record. */
  public void forEachLoss(BiConsumer<Long, LostPositions> lost) {
    if (directory() && kind == Kind.ATTRIBUTES && former == null) {
      lost.accept(file, new LostPositions(0, 0, 0, position));
    } else if (directory()) {
      lost.accept(file, new LostPositions(position, 0, position, 0));
    }
    for (Place one : places()) {
      for (int i = 0; i < one.ancestors.size(); i++) {
        lost.accept(one.ancestors.id(i), new LostPositions(position, i == 0 ? position : 0, 0, 0));
      }
    }
  }
}
