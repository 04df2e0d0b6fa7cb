package io.leasefs.master.state.inode;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.chunk.ChunkReference;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A file, directory or hard link in memory. There are millions, so an inode holds no path and no
 * map; what few files have is in {@code WriterTable}. Call {@link InodeTable#edit} before changing
 * any field, and replace arrays instead of writing into them: a checkpoint may be in progress, and
 * the next snapshot copies only what was edited.
 */
public abstract sealed class Inode {
  public final long id;
  public final long createdMillis;
  public long modifiedMillis;
  public long changedMillis;
  public @Nullable InodeExtras extras;
  public byte[] name;
  public InodeAttributes attributes;
  public @Nullable Directory parent;

  private Inode(long id, byte[] name, InodeAttributes attributes, long wallMillis) {
    this.id = id;
    this.name = name;
    this.attributes = attributes;
    this.modifiedMillis = wallMillis;
    this.changedMillis = wallMillis;
    this.createdMillis = wallMillis;
  }

  /** Records a change of the content, or of a directory's entries. */
  public void setModified(long wallMillis) {
    modifiedMillis = wallMillis;
    changedMillis = wallMillis;
  }

  public Xattrs xattrs() {
    return extras == null ? Xattrs.NONE : extras.xattrs();
  }

  /** Present for a symbolic link, which is a file without chunks. */
  public Optional<String> linkTarget() {
    return extras == null ? Optional.empty() : extras.linkTarget();
  }

  /** The times that a user has set, and that no write has replaced. */
  public ExactTimes exactTimes() {
    return extras == null ? ExactTimes.NONE : extras.times().asOf(modifiedMillis);
  }

  /** The file or directory that this entry names. */
  public Inode named() {
    return this instanceof Link link ? link.file : this;
  }

  /** Whether this entry names a file that is not a symbolic link. */
  public boolean isRegularFile() {
    return named() instanceof File file && file.linkTarget().isEmpty();
  }

  public String nameText() {
    return new String(name, StandardCharsets.UTF_8);
  }

  public int modeBits() {
    return attributes.mode();
  }

  /** A copy of the fields that a checkpoint stores. */
  public Inode copy() {
    return copy(id, createdMillis);
  }

  public Inode copy(long id, long createdMillis) {
    Inode copy =
        switch (this) {
          case Directory directory -> {
            Directory other = new Directory(id, name, attributes, createdMillis);
            other.usage = directory.usage;
            other.quota = directory.quota;
            other.lost = directory.lost;
            other.pathBytesBelow = directory.pathBytesBelow;
            yield other;
          }
          case File file -> {
            File other = new File(id, name, attributes, createdMillis);
            other.chunks = file.chunks;
            yield other;
          }
          case Link link -> new Link(id, name, link.file);
        };
    copy.modifiedMillis = modifiedMillis;
    copy.changedMillis = changedMillis;
    copy.extras = extras;
    copy.parent = parent;
    return copy;
  }

  /** A new inode with the same attributes and chunks, but no parent and no children. */
  public Inode duplicate(long newId, long newCreatedMillis) {
    Inode copy = copy(newId, newCreatedMillis);
    copy.parent = null;
    if (copy instanceof Directory directory) {
      directory.usage = Directory.EMPTY;
      directory.pathBytesBelow = 0;
      directory.lost = LostPositions.NONE;
    }
    return copy;
  }

  /** The root of the tree that this inode is in. */
  public Inode top() {
    Inode top = this;
    while (top.parent != null) {
      top = top.parent;
    }
    return top;
  }

  /** Whether this is the other inode or a descendant of it. */
  public boolean isWithin(Inode top) {
    Inode at = this;
    while (at != null && at != top) {
      at = at.parent;
    }
    return at != null;
  }

  /** Whether this is the entry that holds the snapshots of its parent. */
  public boolean holdsSnapshots() {
    return this instanceof Directory directory && directory.holdsSnapshots;
  }

  /** Whether listings and copies include this entry. */
  public boolean isListed() {
    return !holdsSnapshots() && !Names.startsHidden(name);
  }

  /** Null unless the parent is a directory that lists an entry with this name. */
  public static @Nullable Inode listedChild(@Nullable Inode parent, String name) {
    Inode child =
        parent instanceof Directory directory ? directory.children.get(Names.bytes(name)) : null;
    return child != null && child.isListed() ? child : null;
  }

  /** Holds children, ordered by name as unsigned bytes. */
  public static final class Directory extends Inode {
    public static final Usage EMPTY = new Usage(0, 1, 0, 0, 0);

    public Children children = new Children();

    /** Totals of the subtree, including this directory. */
    public Usage usage = EMPTY;

    /** An upper bound on how much longer the path of a descendant is than this directory's. */
    public int pathBytesBelow;

    public Quota quota = Quota.NONE;

    public LostPositions lost = LostPositions.NONE;

    /** How much the subtree's open chunks may still add to its length. Not in checkpoints. */
    public long reservedBytes;

    /** The totals of {@link RetainedTable} by kind; null if all are 0. Not in checkpoints. */
    long @Nullable [] retainedBytes;

    /** Set by {@code SnapshotTable}. Such a directory is not part of its ancestors' totals. */
    public boolean holdsSnapshots;

    /** Lets a recursive permission check skip the files. */
    private @Nullable Children subdirectories;

    public Directory(long id, byte[] name, InodeAttributes attributes, long wallMillis) {
      super(id, name, attributes, wallMillis);
    }

    void add(Inode child) {
      children.add(child);
      if (child instanceof Directory) {
        if (subdirectories == null) {
          subdirectories = new Children();
        }
        subdirectories.add(child);
      }
    }

    void remove(Inode child) {
      children.remove(child);
      if (child instanceof Directory && subdirectories != null) {
        subdirectories.remove(child);
      }
    }

    /** Exchanges the entries and totals of two directories, but not the entries' parent links. */
    void exchangeEntries(Directory other) {
      Directory held = new Directory(id, name, attributes, createdMillis);
      held.takeEntries(this);
      takeEntries(other);
      other.takeEntries(held);
    }

    private void takeEntries(Directory from) {
      children = from.children;
      subdirectories = from.subdirectories;
      usage = from.usage;
      reservedBytes = from.reservedBytes;
      pathBytesBelow = from.pathBytesBelow;
    }

    public void setEntries(Children all, @Nullable Children directories) {
      children = all;
      subdirectories = directories;
    }

    /** The directory that holds the snapshots of this one, if it has any. */
    public @Nullable Directory snapshotHolder() {
      return children.get(Names.SNAPSHOTS) instanceof Directory holder && holder.holdsSnapshots
          ? holder
          : null;
    }

    public int subdirectoryCount() {
      return subdirectories == null ? 0 : subdirectories.size();
    }

    public Iterable<Inode> subdirectories() {
      return subdirectories == null ? List.of() : subdirectories;
    }
  }

  /** Holds the handles of its chunks. */
  public static final class File extends Inode {
    /** Change it through {@link InodeTree}, which keeps the index of the file current. */
    public ChunkList chunks = ChunkList.empty();

    public File(long id, byte[] name, InodeAttributes attributes, long wallMillis) {
      super(id, name, attributes, wallMillis);
    }

    public ChunkReference position(int index) {
      return new ChunkReference(new FileId(id), index);
    }

    public int replication() {
      return attributes.replication();
    }

    public long chunkBytes() {
      return attributes.chunkBytes();
    }

    public Durability durability() {
      return attributes.durability();
    }
  }

  /** One name of a file that has hard links; see {@code HardLinks}. Clients never see its id. */
  public static final class Link extends Inode {
    private static final InodeAttributes UNUSED = InodeAttributes.ofDirectory(0);

    public final File file;

    public Link(long id, byte[] name, File file) {
      super(id, name, UNUSED, file.createdMillis);
      this.file = file;
    }
  }
}
