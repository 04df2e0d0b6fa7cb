package io.leasefs.master.term;

/** How full the master's heap is. Control loop only. */
@FunctionalInterface
public interface Heap {
  /** True while the namespace must not grow. */
  boolean isNearlyFull();

  /** How many expendable trash entries the heap can spare room for, given how many there are. */
  default long maxExpendable(long present) {
    return isNearlyFull() ? 0 : Long.MAX_VALUE;
  }
}
