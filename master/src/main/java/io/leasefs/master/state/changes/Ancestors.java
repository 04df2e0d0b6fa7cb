package io.leasefs.master.state.changes;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.RetainedTable;
import io.leasefs.master.state.inode.ValuePool;
import io.leasefs.master.state.trash.FormerAncestors;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ids, names and permissions that the directories above an entry had at one time. Index 0 is
 * the parent. Immutable, so that consecutive records can share it.
 */
public final class Ancestors {
  static final byte[] NO_NAME = {};
  static final Ancestors NONE = new Ancestors(0);

  private static final int OBJECT_BYTES = 72;
  private static final int DIRECTORY_BYTES = 16;

  private final long[] ids;
  private final byte[][] names;
  private final InodeAttributes[] attributes;

  private Ancestors(int count) {
    ids = new long[count];
    names = new byte[count][];
    attributes = new InodeAttributes[count];
  }

  /**
   * A directory and those above it. Above a deleted tree, these are the ones that it is charged to.
   *
   * @param likely is returned if it is right
   */
  static Ancestors of(@Nullable Inode parent, RetainedTable retained, Ancestors likely) {
    int count = 0;
    boolean same = true;
    for (Inode at = parent; at != null; at = retained.above(at), count++) {
      same &= count < likely.size() && likely.has(count, at.id, nameOf(at), at.attributes);
    }
    if (same && count == likely.size()) {
      return likely;
    }
    Ancestors made = new Ancestors(count);
    int index = 0;
    for (Inode at = parent; at != null; at = retained.above(at), index++) {
      made.ids[index] = at.id;
      made.names[index] = nameOf(at);
      made.attributes[index] = at.attributes;
    }
    return made;
  }

  private static byte[] nameOf(Inode directory) {
    return directory.parent == null ? NO_NAME : directory.name;
  }

  public int size() {
    return ids.length;
  }

  public long id(int index) {
    return ids[index];
  }

  /** The index of a directory, or -1. */
  public int indexOf(long id) {
    return Longs.indexOf(ids, id);
  }

  /** Empty for the root, and for the top of a deleted tree. */
  public byte[] name(int index) {
    return names[index];
  }

  public InodeAttributes attributes(int index) {
    return attributes[index];
  }

  /** Compares only what a checkpoint stores. */
  private boolean has(int index, long id, byte[] name, InodeAttributes other) {
    InodeAttributes own = attributes[index];
    return ids[index] == id
        && Arrays.equals(names[index], name)
        && own.mode() == other.mode()
        && own.acl().equals(other.acl())
        && own.owner().equals(other.owner())
        && own.group().equals(other.group());
  }

  private boolean has(int index, Ancestors other, int at) {
    return has(index, other.ids[at], other.names[at], other.attributes[at]);
  }

  boolean isSame(Ancestors other) {
    boolean same = size() == other.size();
    for (int i = 0; same && i < size(); i++) {
      same = has(i, other, i);
    }
    return same;
  }

  /** Names and ACLs count, because the directory may have dropped them. */
  int heapBytes() {
    int bytes = OBJECT_BYTES;
    for (int i = 0; i < size(); i++) {
      bytes += DIRECTORY_BYTES + names[i].length + attributes[i].acl().sizeBytes();
    }
    return bytes;
  }

  /** Leaves out the upper directories that the previous value has too. */
  void write(StateSink sink, Ancestors previous) {
    int own = size();
    for (int other = previous.size() - 1;
        own > 0 && other >= 0 && has(own - 1, previous, other);
        other--) {
      own--;
    }
    sink.number(own);
    sink.number(size() - own);
    for (int i = 0; i < own; i++) {
      sink.number(ids[i]);
      sink.bytes(names[i]);
      FormerAncestors.writeDirectory(sink, attributes[i]);
    }
  }

  static Ancestors read(
      StateSource source, Ancestors previous, InodeTable inodes, ValuePool<byte[]> pool) {
    long count = source.number();
    int shared = Ints.checkedCast(source.number());
    checkArgument(shared >= 0 && shared <= previous.size(), "%s shared directories", shared);
    if (count == 0 && shared == previous.size()) {
      return previous;
    }
    // The count may be corrupt, so memory is taken only for what has been read.
    List<Inode> stored = new ArrayList<>();
    while (stored.size() < count) {
      stored.add(
          new Inode.Directory(
              source.number(), source.bytes(), FormerAncestors.readDirectory(source, inodes), 0));
    }
    int own = stored.size();
    Ancestors read = new Ancestors(own + shared);
    for (int i = 0; i < own; i++) {
      Inode then = stored.get(i);
      Inode now = inodes.get(then.id);
      read.ids[i] = then.id;
      read.names[i] =
          now != null && Arrays.equals(now.name, then.name) ? now.name : pool.share(then.name);
      read.attributes[i] = then.attributes;
      if (now != null && read.has(i, now.id, then.name, now.attributes)) {
        read.attributes[i] = now.attributes; // As in a running master, which has no copy.
      }
    }
    System.arraycopy(previous.ids, previous.size() - shared, read.ids, own, shared);
    System.arraycopy(previous.names, previous.size() - shared, read.names, own, shared);
    System.arraycopy(previous.attributes, previous.size() - shared, read.attributes, own, shared);
    return read;
  }
}
