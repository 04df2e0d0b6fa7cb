package io.leasefs.master.placer;

/** Is told about each write that lacks disk space, and makes room if it can. Control loop only. */
public interface SpaceDemand {
  /** Never makes room. */
  SpaceDemand IGNORED =
      new SpaceDemand() {
        @Override
        public boolean await(RoomRequest request) {
          return false;
        }

        @Override
        public void repairNeeds(RoomRequest request) {}
      };

  /**
   * Returns whether the writer should wait and ask again, because evictions or deletions that have
   * begun can make the room.
   */
  boolean await(RoomRequest request);

  /** A repair starts by itself once the room is there. */
  void repairNeeds(RoomRequest request);
}
