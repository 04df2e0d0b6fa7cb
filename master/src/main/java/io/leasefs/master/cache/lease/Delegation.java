package io.leasefs.master.cache.lease;

import io.leasefs.common.model.FilePath;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** One delegated directory. Only {@link DelegationTable} changes it. */
final class Delegation {
  final CacheHolder holder;
  final FilePath directory;

  /** The number of its grant in this term. */
  final long grant;

  /** The same, or the lowest first grant of the delegations that it has replaced. */
  final long firstGrant;

  /** Null unless the holder can flush it without returning it. */
  @Nullable ReadPressure pressure;

  /** The number of the holder's latest revocation that demands a flush of it. */
  long lastFlush;

  /** For each unacknowledged flush, the number of a lookup that arrived before it was sent. */
  final Deque<Long> flushingFor = new ArrayDeque<>(0);

  /** The lookups up to this number need no further flush. */
  long flushedFor;

  boolean recalled;
  boolean ended;

  Delegation(CacheHolder holder, FilePath directory, long grant, long firstGrant) {
    this.holder = holder;
    this.directory = directory;
    this.grant = grant;
    this.firstGrant = firstGrant;
  }

  /** Whether its holder has yet to return or flush it. */
  boolean isWanted() {
    return recalled || !flushingFor.isEmpty();
  }
}
