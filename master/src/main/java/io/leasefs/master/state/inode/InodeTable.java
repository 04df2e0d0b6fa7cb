package io.leasefs.master.state.inode;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Inodes by id, in immutable pages that each cover 64 ids. The table is never rehashed, and a
 * snapshot copies one reference per page.
 */
public final class InodeTable {
  private static final int PAGE_BITS = 6;
  private static final int MAX_SHARED_ATTRIBUTES = 4096;
  private static final Page EMPTY = new Page(0, new Inode[0]);

  private final NavigableMap<Long, Slot> pages = new TreeMap<>();
  private final Map<InodeAttributes, InodeAttributes> sharedAttributes = new HashMap<>();
  private final List<Capture> captures = new ArrayList<>();
  private final Consumer<Inode> onEdit;

  /** The ids of the directories that have a quota, including deleted ones and copies. */
  private final NavigableSet<Long> limited = new TreeSet<>();

  private long size;

  /** The index of the last id that was reserved. */
  public long lastIndex;

  /** The slot of the last access, because ids come in runs. Readers may race to replace it. */
  private @Nullable Slot recent;

  /** Holds the current page of one range of ids. */
  private static final class Slot {
    final long index;
    Page page = EMPTY;

    Slot(long index) {
      this.index = index;
    }
  }

  /** A bit for each id that exists, and those inodes in order. */
  private static final class Page {
    final long present;
    final Inode[] inodes;

    Page(long present, Inode[] inodes) {
      this.present = present;
      this.inodes = inodes;
    }

    boolean has(long id) {
      return (present & bit(id)) != 0;
    }

    int position(long id) {
      return Long.bitCount(present & (bit(id) - 1));
    }
  }

  /** The pages that an open snapshot has yet to encode, and the old values of inodes in them. */
  private static final class Capture {
    final Map<Long, Inode> originals = new HashMap<>();
    long nextId;
    long lastPage;
  }

  public InodeTable(Consumer<Inode> onEdit) {
    this.onEdit = onEdit;
  }

  public long size() {
    return size;
  }

  public @Nullable Inode get(long id) {
    Page page = pageOf(id);
    return page.has(id) ? page.inodes[page.position(id)] : null;
  }

  /** Like {@link #get}, for an id that another table refers to. */
  public Inode known(long id) {
    Inode inode = get(id);
    checkState(inode != null, "unknown inode %s", id);
    return inode;
  }

  /** The lowest id above this one of a directory that may have a quota. */
  public @Nullable Long limitedAfter(long id) {
    return limited.higher(id);
  }

  /** Must be called after a directory's quota has changed. */
  void indexQuota(Inode inode) {
    if (inode instanceof Inode.Directory directory) {
      var _ = directory.quota.equals(Quota.NONE) ? limited.remove(inode.id) : limited.add(inode.id);
    }
  }

  public void forEach(Consumer<Inode> visitor) {
    pages.values().forEach(slot -> Arrays.asList(slot.page.inodes).forEach(visitor));
  }

  public void add(Inode inode) {
    Page page = pageOf(inode.id);
    checkState(!page.has(inode.id), "two inodes with id %s", inode.id);
    int at = page.position(inode.id);
    Inode[] inodes = Arrays.copyOf(page.inodes, page.inodes.length + 1);
    System.arraycopy(page.inodes, at, inodes, at + 1, page.inodes.length - at);
    inodes[at] = inode;
    store(inode.id, new Page(page.present | bit(inode.id), inodes));
    indexQuota(inode);
    size++;
  }

  /**
   * Fills an empty table in the order of ids, without copying a page for each inode. Lookups work
   * meanwhile.
   */
  final class Loader {
    private final Inode[] buffer = new Inode[1 << PAGE_BITS];
    private long present;
    private long lastId = -1;

    public void add(Inode inode) {
      checkState(inode.id > lastId, "inode %s after inode %s", inode.id, lastId);
      if ((inode.id >> PAGE_BITS) != (lastId >> PAGE_BITS)) {
        finishPage();
      }
      buffer[Long.bitCount(present)] = inode;
      present |= bit(inode.id);
      lastId = inode.id;
      store(lastId, new Page(present, buffer));
      indexQuota(inode);
      size++;
    }

    /** Call it after the last inode. */
    void finishPage() {
      if (present != 0) {
        store(lastId, new Page(present, Arrays.copyOf(buffer, Long.bitCount(present))));
        present = 0;
      }
    }
  }

  public void remove(long id) {
    Page page = pageOf(id);
    checkState(page.has(id), "no inode with id %s", id);
    int at = page.position(id);
    Inode[] inodes = Arrays.copyOf(page.inodes, page.inodes.length - 1);
    System.arraycopy(page.inodes, at + 1, inodes, at, inodes.length - at);
    if (inodes.length == 0) {
      pages.remove(id >> PAGE_BITS);
      recent = null;
    } else {
      store(id, new Page(page.present & ~bit(id), inodes));
    }
    limited.remove(id);
    size--;
  }

  /** Allocates consecutive inode ids in the ordinal's generation and returns the first. */
  public long reserveIds(int count, long ordinal) {
    long first = Ordinal.of(Ordinal.generation(ordinal), lastIndex + 1);
    lastIndex += count;
    return first;
  }

  public void setMode(Inode inode, int mode) {
    edit(inode).attributes = share(inode.attributes.withMode(mode));
  }

  public void setPermissions(Inode inode, int mode, Acl acl) {
    edit(inode).attributes = share(inode.attributes.withPermissions(mode, acl));
  }

  public void setFileDefaults(Inode.Directory directory, FileDefaults defaults) {
    edit(directory).attributes = share(directory.attributes.withFileDefaults(defaults));
  }

  public void setOwner(Inode inode, String owner, String group) {
    edit(inode).attributes = share(inode.attributes.withOwner(owner, group));
  }

  public void setXattrs(Inode inode, Xattrs xattrs) {
    InodeExtras old = Objects.requireNonNullElse(inode.extras, InodeExtras.EMPTY);
    edit(inode).extras = old.withXattrs(xattrs);
  }

  public void setExactTimes(Inode inode, ExactTimes times) {
    InodeExtras old = Objects.requireNonNullElse(inode.extras, InodeExtras.EMPTY);
    if (!old.times().equals(times)) {
      edit(inode).extras = old.withTimes(times);
    }
  }

  /** The file's content may be about to change. */
  public void newContentVersion(Inode.File file, long ordinal) {
    if (file.extras != null && file.extras.contentVersion() != InodeExtras.DERIVED) {
      edit(file).extras =
          new InodeExtras(ordinal, file.linkTarget(), file.xattrs(), file.exactTimes());
    }
  }

  public void markSparse(Inode.File file) {
    edit(file).attributes = share(file.attributes.asSparse());
  }

  /** The instance to store in an inode for these attributes. */
  public InodeAttributes share(InodeAttributes attributes) {
    if (sharedAttributes.size() >= MAX_SHARED_ATTRIBUTES) {
      sharedAttributes.clear();
    }
    return sharedAttributes.computeIfAbsent(attributes, same -> same);
  }

  public <T extends Inode> T edit(T inode) {
    onEdit.accept(inode);
    return editTotals(inode);
  }

  /**
   * Keeps the inode's current value for the running checkpoints that still need it. That is enough
   * for a field that follows from other inodes.
   */
  public <T extends Inode> T editTotals(T inode) {
    for (Capture capture : captures) {
      if (inode.id >= capture.nextId && (inode.id >> PAGE_BITS) <= capture.lastPage) {
        capture.originals.computeIfAbsent(inode.id, id -> inode.copy());
      }
    }
    return inode;
  }

  /** Adds the number of inodes to the snapshot, then each inode in id order. */
  public void capture(StateSnapshot snapshot, BiConsumer<StateSink, Inode> writer) {
    Capture capture = new Capture();
    capture.lastPage = pages.lastKey();
    captures.add(capture);
    snapshot.onClose(() -> captures.remove(capture));
    snapshot.add(sink -> sink.number(size));
    snapshot.addEach(
        pages.values().stream()
            .map(slot -> slot.page)
            .collect(Collectors.toCollection(ArrayList::new)),
        (sink, page) -> {
          for (Inode inode : page.inodes) {
            writer.accept(
                sink, Objects.requireNonNullElse(capture.originals.remove(inode.id), inode));
            capture.nextId = inode.id + 1;
          }
        });
  }

  private Page pageOf(long id) {
    Slot slot = slotOf(id);
    return slot == null ? EMPTY : slot.page;
  }

  private void store(long id, Page page) {
    Slot slot = slotOf(id);
    if (slot == null) {
      slot = pages.computeIfAbsent(id >> PAGE_BITS, Slot::new);
    }
    slot.page = page;
  }

  private @Nullable Slot slotOf(long id) {
    Slot slot = recent;
    if (slot == null || slot.index != id >> PAGE_BITS) {
      slot = pages.get(id >> PAGE_BITS);
      recent = slot;
    }
    return slot;
  }

  private static long bit(long id) {
    return 1L << (id & (Long.SIZE - 1));
  }
}
