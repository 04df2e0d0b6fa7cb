package io.leasefs.master.log;

import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The replicated log of one master, which orders operations, makes them durable and applies them.
 * Thread-safe and non-blocking. Futures complete on one of the log's threads, usually the apply
 * thread; callers that need another thread must switch to it themselves.
 */
public interface OperationLog extends AutoCloseable {
  /**
   * Appends and applies an operation. Fails with NOT_LEADER (definitely not appended; the hint
   * names the leader if it is known) or OUTCOME_UNKNOWN (it may still be applied). Fails with BUSY,
   * not appended, if too many operations are waiting. A rejection is a result, not a failure.
   * Concurrent operations may share a log entry; each has its own ordinal.
   */
  CompletableFuture<Committed> append(Operation operation);

  /** An applied entry. */
  record Committed(long ordinal, long term, OperationResult result, Effects effects) {}

  /**
   * Completes once a quorum has confirmed, after this call, that this master is the leader, so that
   * subsequent reads of the state are current. One confirmation is in flight at a time, and callers
   * that arrive meanwhile share the next. It need not write to the log. Fails like {@link #append}.
   */
  CompletableFuture<Committed> barrier();

  Role role();

  /**
   * A master's role in the Raft group.
   *
   * @param term the newest known term
   * @param leading whether this master is the leader of that term
   * @param ready whether it has applied the first entry of its term, and so may serve
   * @param leader the leader, if known
   */
  record Role(long term, boolean leading, boolean ready, Optional<ServerId> leader) {
    /** The role before the first election. */
    public static final Role INITIAL =
        new Role(0, /* leading= */ false, /* ready= */ false, Optional.empty());
  }

  /**
   * Adds a listener that is called for every role change, in order, on one of the log's threads. It
   * must not block.
   */
  void onRole(RoleListener listener);

  /** See {@link #onRole}. The first call reports the current role. */
  interface RoleListener {
    void changed(Role role);
  }

  /** Whether the newest configuration in the log, applied or not, has no other peer. */
  boolean alone();

  /** The other members of the group, each with its release unless it is unreachable. */
  default Map<ServerId, Optional<Release>> peerReleases() {
    return Map.of();
  }

  /** What the wall clocks of the other masters show now, if they are reachable and report it. */
  default Map<ServerId, Long> peerWallMillis() {
    return Map.of();
  }

  /** Like {@link #peerWallMillis}, with the unreachable masters as they were last heard. */
  default Map<ServerId, Long> lastPeerWallMillis() {
    return peerWallMillis();
  }

  /** Ordinal of the last applied entry. */
  long lastApplied();

  /**
   * Stops accepting entries, waits for those in flight, writes a checkpoint and frees resources.
   */
  @Override
  void close();
}
