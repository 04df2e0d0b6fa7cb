package io.leasefs.master.term;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;

/** Refuses what would grow the master's state while its heap is nearly full. */
public final class HeapGuard {
  private static final int ENTRIES_IN_FULL_HEAP = 1_000;

  private final Heap heap;

  public HeapGuard(Heap heap) {
    this.heap = heap;
  }

  public boolean isNearlyFull() {
    return heap.isNearlyFull();
  }

  /** Throws NO_SPACE if the heap is too full for new files and directories. */
  public void requireRoom() {
    refuseIfNearlyFull(
        "it accepts no new files or directories", "delete files and empty the trash");
  }

  /** A removal in a versioned bucket frees nothing, and adds a delete marker. */
  public void requireRoomForVersions() {
    refuseIfNearlyFull(
        "it accepts no more old versions or delete markers", "delete versions by their ids");
  }

  /** Throws NO_SPACE if the heap is too full for another ACL. */
  public void requireRoomForAcl() {
    refuseIfNearlyFull("ACLs can only be removed", "delete files and empty the trash");
  }

  /**
   * Throws NO_SPACE if the heap is nearly full and a table has this many entries. Small tables may
   * still grow, so that a full master remains usable.
   */
  public void requireRoomFor(int count, String what) {
    if (count >= ENTRIES_IN_FULL_HEAP) {
      refuseIfNearlyFull(
          "it accepts no more " + what, "delete files with --skip-trash and empty the trash");
    }
  }

  private void refuseIfNearlyFull(String consequence, String remedy) {
    if (isNearlyFull()) {
      throw new LeaseFsException(
          ErrorCode.NO_SPACE,
          "the master's heap is nearly full, so " + consequence,
          remedy + ", or restart the master with a larger heap (-Xmx)");
    }
  }
}
