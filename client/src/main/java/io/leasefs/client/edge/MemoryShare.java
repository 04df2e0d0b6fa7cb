package io.leasefs.client.edge;

/** The part of their full size that a client's caches may have. It can change at any time. */
@FunctionalInterface
public interface MemoryShare {
  MemoryShare FULL = limit -> limit;

  /** Scales a limit on bytes or entries. The result is at least 1. */
  int of(int fullLimit);
}
