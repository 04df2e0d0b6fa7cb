package io.leasefs.client.lock;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One acquisition of a lock, from the request to the release. A waiter whose session ends joins the
 * queue again in a new session; a holder whose session ends has lost the lock.
 */
public final class LockClaim {
  private enum State {
    WAITING,
    HELD,
    LOST,
    RELEASED
  }

  private final LockClient client;
  private final String name;
  private final String value;
  private final LockClient.Settings settings;
  private final long waitNanos;
  private final long startNanos;
  private final CompletableFuture<Long> granted = new CompletableFuture<>();
  private final CompletableFuture<String> lost = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private volatile State state = State.WAITING;
  private volatile @Nullable LockSession session;
  private long number;

  /** The id under which the master may know this claim. */
  private @Nullable ClaimId sent;

  LockClaim(
      LockClient client, String name, String value, LockClient.Settings settings, long waitNanos) {
    this.client = client;
    this.name = name;
    this.value = value;
    this.settings = settings;
    this.waitNanos = waitNanos;
    this.startNanos = client.now();
  }

  /** Completes with the token, or with 0 if the wait ended without a grant. */
  public CompletableFuture<Long> granted() {
    return granted;
  }

  /** Completes with the reason if the lock ends without being released. */
  public CompletableFuture<String> lost() {
    return lost;
  }

  /** Reads the clock, so the answer is right even if timers are late. */
  public boolean isHeld() {
    return state == State.HELD && session().isValid();
  }

  /**
   * Releases the lock or leaves the queue. Completes with false if the master did not confirm that;
   * the request is then repeated until the session ends.
   */
  public CompletableFuture<Boolean> release() {
    client.executor.execute(this::end);
    return released;
  }

  void enter() {
    sent = null;
    if (client.isClosed()) {
      fail(invalid("lock " + name + ": the client is closed"));
      return;
    }
    session = client.sessionFor(settings);
    number = session().add(this);
  }

  void request(ClaimId id) {
    sent = id;
    LockRequest request = new LockRequest(id, name, value, waitNanos > 0);
    long wait = Math.min(LockClient.WAIT_NANOS, remainingNanos());
    client.onDone(
        client.router.poll("lock " + name, wait, master -> master.acquireLock(request, wait)),
        token -> ifWaiting(id, () -> answered(id, token)),
        failure -> ifWaiting(id, () -> refused(id, failure)));
  }

  private void ifWaiting(ClaimId id, Runnable then) {
    if (state == State.WAITING && id.equals(sent)) {
      then.run();
    }
  }

  private void answered(ClaimId id, long token) {
    if (!session().isValid()) {
      session().expire();
    } else if (token == 0 && remainingNanos() > 0) {
      request(id);
    } else if (token == 0) {
      if (waitNanos == 0) {
        sent = null; // The master has recorded no claim, so there is nothing to release.
      }
      end();
    } else if (settings.detached()) {
      session()
          .detach(
              () -> granted.complete(token), failure -> ifWaiting(id, () -> refused(id, failure)));
    } else {
      state = State.HELD;
      granted.complete(token);
    }
  }

  private void refused(ClaimId id, LeaseFsException failure) {
    if (failure.code() == ErrorCode.UNKNOWN_SESSION) {
      session().lose(String.valueOf(failure.getMessage()));
    } else if (failure.code() == ErrorCode.STALE_VERSION) {
      session().remove(number);
      enter();
    } else if (failure.code().isTransient() && remainingNanos() > 0) {
      client.after(LockClient.RETRY_NANOS, () -> ifWaiting(id, () -> request(id)));
    } else {
      fail(failure);
    }
  }

  void fail(LeaseFsException failure) {
    granted.completeExceptionally(failure);
    end();
  }

  void revoked() {
    if (state == State.HELD) {
      state = State.LOST;
      lost.complete("it was revoked");
      client.after(session().noticeNanos(), this::end);
    }
  }

  void sessionEnded(String reason) {
    sent = null;
    if (state == State.WAITING) {
      enter();
    } else if (state == State.HELD) {
      state = State.LOST;
      lost.complete(reason);
    } else if (state == State.RELEASED) {
      released.complete(false);
    }
  }

  private void end() {
    if (state != State.RELEASED) {
      state = State.RELEASED;
      sendRelease();
      granted.complete(0L);
    }
  }

  private void sendRelease() {
    ClaimId id = sent;
    if (id == null) {
      forget(false);
      return;
    }
    client.onDone(
        client.router.ask("release " + name, master -> master.releaseLock(name, id)),
        done -> forget(true),
        failure -> {
          released.complete(false);
          client.after(LockClient.RETRY_NANOS, this::sendRelease);
        });
  }

  private void forget(boolean confirmed) {
    if (session != null) {
      session().remove(number);
    }
    released.complete(confirmed);
  }

  private long remainingNanos() {
    return Math.max(0, waitNanos - (client.now() - startNanos));
  }

  private LockSession session() {
    return Objects.requireNonNull(session);
  }
}
