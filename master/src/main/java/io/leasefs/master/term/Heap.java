package io.leasefs.master.term;

/**
 * How full the master's heap is. The defaults suit a heap that is not measured. Control loop only.
 */
@FunctionalInterface
public interface Heap {
  /** Which part of the heap a change may use, from the least restricted. */
  enum Need {
    /** It frees memory, or ends work that has begun, and is never refused. */
    NOTHING,
    /** It adds little and keeps a full cluster usable, so it may use the reserve. */
    RESERVE,
    /** It stores something new. */
    ROOM
  }

  /** Whether there is room for a need. */
  enum Room {
    ENOUGH,
    /** A garbage collection will tell. */
    UNKNOWN,
    NONE
  }

  /** Whether what is known to be live leaves no room for {@link Need#ROOM}. */
  boolean isNearlyFull();

  default Room room(Need need) {
    return need == Need.ROOM && isNearlyFull() ? Room.NONE : Room.ENOUGH;
  }

  /** Counts the bytes that an admitted change may add. */
  default void charge(long bytes) {}

  /** How many expendable trash entries the heap has room for, given how many there are. */
  default long maxExpendable(long present) {
    return isNearlyFull() ? 0 : Long.MAX_VALUE;
  }

  /** Called when a term begins, because nothing was charged while this master was a follower. */
  default void reset() {}

  /** Called once a second by the leader. */
  default void tick() {}
}
