package io.leasefs.master.log;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.model.SessionId;

/** One step of {@link Operation.UpdateLocks}. A step that no longer applies is skipped. */
public sealed interface LockUpdate {
  /** Adds a claim to the end of a lock's queue. */
  record Acquire(LockRequest request) implements LockUpdate {}

  /** Removes a claim, and keeps a delayed request from adding it later. */
  record Release(String name, ClaimId claim) implements LockUpdate {}

  /** Marks the holder's claim as revoked, or removes it if its session is detached. */
  record Revoke(String name, long token) implements LockUpdate {}

  /** Sets a range lock, unless another owner's range excludes it. */
  record SetRange(RangeRequest request) implements LockUpdate {}

  /** Removes a session that was closed or has expired, with its claims. */
  record EndSession(SessionId session) implements LockUpdate {}

  /** Names the client of a session that has none. */
  record SetClient(SessionId session, ClientKey client) implements LockUpdate {}

  /** Tells later leaders how much of a session's TTL has passed; 0 after a renewal. */
  record Elapsed(SessionId session, long nanos) implements LockUpdate {}
}
