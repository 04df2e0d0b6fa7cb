package io.leasefs.master.cache.lease;

/** Why a request cannot proceed yet: a holder must answer, or more holders must be asked first. */
public sealed interface Blocker permits CacheHolder, Blocker.Work {
  /** The caller's slice has ended. It must repeat the call in a later task. */
  enum Work implements Blocker {
    UNFINISHED
  }
}
