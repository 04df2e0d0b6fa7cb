package io.leasefs.master.state.changes;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.primitives.Ints;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.RetainedTable;
import io.leasefs.master.state.trash.FormerAncestors;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The ids and permissions that the directories above an entry had at one time. Index 0 is the
 * parent. Immutable, so that consecutive records can share it.
 */
public final class Ancestors {
  static final Ancestors NONE = new Ancestors(0);

  private static final int OBJECT_BYTES = 56;
  private static final int DIRECTORY_BYTES = 12;

  private final long[] ids;
  private final InodeAttributes[] attributes;

  private Ancestors(int count) {
    ids = new long[count];
    attributes = new InodeAttributes[count];
  }

  /**
   * Above a deleted tree, these are the directories that it is charged to.
   *
   * @param likely is returned if it is right
   */
  static Ancestors of(Inode entry, RetainedTable retained, Ancestors likely) {
    int count = 0;
    boolean same = true;
    for (Inode at = retained.above(entry); at != null; at = retained.above(at), count++) {
      same &= count < likely.size() && likely.has(count, at.id, at.attributes);
    }
    if (same && count == likely.size()) {
      return likely;
    }
    Ancestors made = new Ancestors(count);
    int index = 0;
    for (Inode at = retained.above(entry); at != null; at = retained.above(at), index++) {
      made.ids[index] = at.id;
      made.attributes[index] = at.attributes;
    }
    return made;
  }

  public int size() {
    return ids.length;
  }

  public long id(int index) {
    return ids[index];
  }

  public InodeAttributes attributes(int index) {
    return attributes[index];
  }

  /** Compares only what a checkpoint stores. */
  private boolean has(int index, long id, InodeAttributes other) {
    InodeAttributes own = attributes[index];
    return ids[index] == id
        && own.mode() == other.mode()
        && own.acl().equals(other.acl())
        && own.owner().equals(other.owner())
        && own.group().equals(other.group());
  }

  boolean isSame(Ancestors other) {
    boolean same = size() == other.size();
    for (int i = 0; same && i < size(); i++) {
      same = has(i, other.ids[i], other.attributes[i]);
    }
    return same;
  }

  /** An ACL counts, because the directory may have dropped it. */
  int heapBytes() {
    return OBJECT_BYTES
        + Arrays.stream(attributes).mapToInt(one -> DIRECTORY_BYTES + one.acl().sizeBytes()).sum();
  }

  /** Leaves out the upper directories that the previous value has too. */
  void write(StateSink sink, Ancestors previous) {
    int own = size();
    for (int other = previous.size() - 1;
        own > 0 && other >= 0 && has(own - 1, previous.ids[other], previous.attributes[other]);
        other--) {
      own--;
    }
    sink.number(own);
    sink.number(size() - own);
    for (int i = 0; i < own; i++) {
      sink.number(ids[i]);
      FormerAncestors.writeDirectory(sink, attributes[i]);
    }
  }

  static Ancestors read(StateSource source, Ancestors previous, InodeTable inodes) {
    long count = source.number();
    int shared = Ints.checkedCast(source.number());
    checkArgument(shared >= 0 && shared <= previous.size(), "%s shared directories", shared);
    if (count == 0 && shared == previous.size()) {
      return previous;
    }
    // The count may be corrupt, so memory is taken only for what has been read.
    List<Map.Entry<Long, InodeAttributes>> stored = new ArrayList<>();
    while (stored.size() < count) {
      stored.add(Map.entry(source.number(), FormerAncestors.readDirectory(source, inodes)));
    }
    int own = stored.size();
    Ancestors read = new Ancestors(own + shared);
    for (int i = 0; i < own; i++) {
      read.ids[i] = stored.get(i).getKey();
      read.attributes[i] = stored.get(i).getValue();
      Inode now = inodes.get(read.ids[i]);
      if (now != null && read.has(i, now.id, now.attributes)) {
        read.attributes[i] = now.attributes; // As in a running master, which has no copy.
      }
    }
    System.arraycopy(previous.ids, previous.size() - shared, read.ids, own, shared);
    System.arraycopy(previous.attributes, previous.size() - shared, read.attributes, own, shared);
    return read;
  }
}
