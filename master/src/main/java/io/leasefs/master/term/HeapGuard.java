package io.leasefs.master.term;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Loops;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.Heap.Need;
import io.leasefs.master.term.Heap.Room;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Admits what clients add to the master's state, as far as the heap has room for it. A change
 * without room fails with NO_SPACE. While room is being made or measured, it fails with STARTING
 * instead, and the client sends it again. Control loop only.
 */
public final class HeapGuard {
  private static final int ENTRIES_IN_FULL_HEAP = 1_000;

  /** About what a lock or its session takes. */
  private static final int ENTRY_BYTES = 1 << 10;

  /** Changes stop waiting for deletions that remove fewer objects than this in so many ticks. */
  private static final int PROGRESS_OBJECTS = 1_000;

  private static final int PROGRESS_TICKS = 10;

  private static final FileId NO_FILE = new FileId(Long.MAX_VALUE);

  /**
   * Takes the place of a refused change in a logged batch. It fails without any effect, so the
   * other changes apply, and the stored result tells every retry which ones were refused.
   */
  private static final PathChange.At REFUSED =
      new PathChange.Require(NO_FILE, Optional.empty(), Optional.empty())
          .at(FilePath.ofId(NO_FILE));

  private final Heap heap;
  private final StateReads metadata;
  private int slowTicks;
  private long objectsBeforeSlowTicks;

  public HeapGuard(Heap heap, StateReads metadata) {
    this.heap = heap;
    this.metadata = metadata;
  }

  /** Called when the term begins. */
  public void start() {
    heap.reset();
  }

  /** Called once a second. */
  public void tick() {
    heap.tick();
    long objects = metadata.read(view -> view.inodeCount() + view.chunkCount());
    if (heap.isNearlyFull() && objects > objectsBeforeSlowTicks - PROGRESS_OBJECTS && isFreeing()) {
      slowTicks = Math.min(slowTicks + 1, PROGRESS_TICKS);
    } else {
      slowTicks = 0;
      objectsBeforeSlowTicks = objects;
    }
  }

  public boolean isNearlyFull() {
    return heap.isNearlyFull();
  }

  /** Whether new files are refused, and waiting does not help. */
  public boolean refusesChanges() {
    return heap.isNearlyFull() && !isMakingRoom();
  }

  /** Charges a client's operation to the heap, and returns what to log for it. */
  public Operation admit(Operation requested) {
    Operation admitted =
        switch (requested) {
          case Operation.WriteFiles o ->
              new Operation.WriteFiles(
                  o.call(), admit(o.batch()), o.noSpace(), o.wallMillis(), o.term());
          case Operation.ChangePath o ->
              new Operation.ChangePath(o.call(), o.path(), fitted(o.change()), o.wallMillis());
          default -> requested;
        };
    Growth growth = metadata.read(view -> Growth.of(admitted, view));
    if (!(admitted instanceof Operation.WriteFiles)) {
      require(growth.need());
    }
    heap.charge(growth.bytes());
    return admitted;
  }

  /** The failure to report for a change of a batch, if it was this class that refused it. */
  public static Optional<LeaseFsException> refusalOf(Rejected result) {
    return result.path().equals(REFUSED.path().text()) ? Optional.of(full()) : Optional.empty();
  }

  /** Whether this failure says that the change should be tried again soon. */
  public static boolean asksToWait(Throwable failure) {
    return failure instanceof LeaseFsException known
        && known.code() == ErrorCode.STARTING
        && known.reason() == ErrorReason.WAITING_FOR_COPY;
  }

  /** Throws unless the heap has room for something new. */
  public void requireRoom() {
    require(Need.ROOM);
  }

  /**
   * Admits one more entry to a table that has this many. Small tables may always grow, so that a
   * full master remains usable.
   */
  public void admitEntry(int count) {
    require(count < ENTRIES_IN_FULL_HEAP ? Need.NOTHING : Need.ROOM);
    heap.charge(ENTRY_BYTES);
  }

  private SmallFiles.Batch admit(SmallFiles.Batch batch) {
    List<SmallFiles.Change> changes = new ArrayList<>();
    // A batch is charged as a whole, so one answer for each need serves all of its changes.
    Map<Need, Boolean> answers = new EnumMap<>(Need.class);
    for (SmallFiles.Change change : batch.changes()) {
      Need need = metadata.read(view -> Growth.of(change, view)).need();
      if (answers.computeIfAbsent(need, this::hasRoom)) {
        changes.add(fitted(change));
      } else {
        changes.addAll(Collections.nCopies(change.members().size(), REFUSED));
      }
    }
    return batch.with(changes);
  }

  private SmallFiles.Change fitted(SmallFiles.Change change) {
    return switch (change) {
      case PathChange.At(FilePath path, PathChange.Delete delete) -> fitted(delete).at(path);
      case ChangeGroup group -> new ChangeGroup(Loops.map(group.members(), this::fitted));
      default -> change;
    };
  }

  /**
   * A trash entry takes more memory than its file. Once the reserve is used up, a deletion
   * therefore leaves an entry that the master may evict.
   */
  private PathChange fitted(PathChange change) {
    return change instanceof PathChange.Delete delete
            && !delete.skipTrash()
            && !delete.expendable()
            && knownRoom(Need.RESERVE) == Room.NONE
        ? new PathChange.Delete(delete.recursive(), /* skipTrash= */ false, /* expendable= */ true)
        : change;
  }

  private void require(Need need) {
    if (!hasRoom(need)) {
      throw full();
    }
  }

  /** Throws if the change should wait. */
  private boolean hasRoom(Need need) {
    Room room = knownRoom(need);
    if (room == Room.NONE && isMakingRoom()) {
      throw waiting();
    }
    if (room == Room.ENOUGH && need == Need.ROOM) {
      slowTicks = 0;
    }
    return room == Room.ENOUGH;
  }

  private Room knownRoom(Need need) {
    Room room = heap.room(need);
    if (room == Room.UNKNOWN) {
      throw waiting();
    }
    return room;
  }

  private boolean isMakingRoom() {
    return slowTicks < PROGRESS_TICKS && isFreeing();
  }

  private boolean isFreeing() {
    return metadata.read(view ->
        !view.evictions().overCount(0, 1).isEmpty() || view.hasLeftovers() || purgesSoon(view));
  }

  /** A file that retains a shared chunk may stay for minutes. */
  private static boolean purgesSoon(StateView view) {
    return !view.purgeable(1, file -> view.references().retention(file).isPresent()).isEmpty();
  }

  private static LeaseFsException waiting() {
    return new LeaseFsException(
        ErrorCode.STARTING, ErrorReason.WAITING_FOR_COPY, "the master is making room in its heap");
  }

  private static LeaseFsException full() {
    return new LeaseFsException(
        ErrorCode.NO_SPACE,
        ErrorReason.HEAP_FULL,
        ErrorReason.HEAP_FULL.text() + ", so it has no room for this change",
        "delete files, snapshots or old versions and empty the trash, or restart the master with a"
            + " larger heap (-Xmx)",
        null);
  }
}
