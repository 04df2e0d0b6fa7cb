package io.leasefs.client.activity;

import io.leasefs.common.api.DirectoryLoads;
import io.leasefs.common.api.Load;
import io.leasefs.common.model.FilePath;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A bounded table of counters by directory. It is looked up by the prefix of a path, which a {@code
 * HashMap} would need as a new string. Each directory's ancestors are in it too, so once it is
 * full, a new directory counts towards the nearest of them.
 *
 * <p>Thread-safe. Only adding a directory takes a lock or allocates.
 */
final class DirectoryCounters {
  private static final int SLOTS = 512;

  /** Leaves room for the directories with data, which a walk of a large tree would crowd out. */
  private static final int MAX_WITHOUT_DATA = 128;

  private static final int MAX_DIRECTORIES = 256;

  private final LoadCounter root = new LoadCounter("/");
  private final AtomicReferenceArray<@Nullable LoadCounter> slots =
      new AtomicReferenceArray<>(SLOTS);
  private volatile int size;

  /** Returns the counter of this directory, or of the one that holds this file. */
  LoadCounter of(String path, boolean isDirectory, boolean movesData) {
    int length = DirectoryLoads.prefixLength(path, isDirectory);
    return of(path, length, movesData ? MAX_DIRECTORIES : MAX_WITHOUT_DATA);
  }

  private LoadCounter of(String path, int length, int limit) {
    if (length <= 0) {
      return root;
    }
    LoadCounter known = slots.get(slotOf(path, length));
    if (known != null && matches(known, path, length)) {
      return known;
    }
    LoadCounter parent = of(path, path.lastIndexOf('/', length - 1), limit);
    return size < limit ? add(path, length, parent) : parent;
  }

  private synchronized LoadCounter add(String path, int length, LoadCounter parent) {
    int slot = slotOf(path, length);
    LoadCounter counter = slots.get(slot);
    if (counter == null && size < MAX_DIRECTORIES) {
      counter = new LoadCounter(path.substring(0, length));
      slots.set(slot, counter);
      size = size + 1;
    }
    return counter != null ? counter : parent;
  }

  /** Returns the slot that has this directory, or else the free one in which it belongs. */
  private int slotOf(String path, int length) {
    int hash = 0;
    for (int i = 0; i < length; i++) {
      hash = 31 * hash + path.charAt(i);
    }
    for (int slot = (hash * 0x9E3779B9) >>> 16; ; slot++) {
      LoadCounter counter = slots.get(slot % SLOTS);
      if (counter == null || matches(counter, path, length)) {
        return slot % SLOTS;
      }
    }
  }

  private static boolean matches(LoadCounter counter, String path, int length) {
    return counter.name.length() == length && path.startsWith(counter.name);
  }

  /** Whether the table should be replaced, to make room for other directories. */
  boolean isCrowded() {
    return size > MAX_WITHOUT_DATA / 2;
  }

  /** Returns what has been added since the previous call. */
  Map<FilePath, Load> take() {
    Map<FilePath, Load> loads = new TreeMap<>();
    for (int slot = 0; slot <= SLOTS; slot++) {
      LoadCounter counter = slot < SLOTS ? slots.get(slot) : root;
      Load load = counter == null ? Load.NONE : counter.take();
      if (counter != null && !load.isEmpty()) {
        loads.merge(DirectoryLoads.parse(counter.name), load, Load::plus);
      }
    }
    return loads;
  }
}
