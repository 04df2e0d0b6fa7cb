package io.leasefs.common.security;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tells a service method who called it.
 *
 * <p>The identity is set only while the RPC layer calls into a service. Read it at the start of the
 * method and pass it on as a value: in a callback or on another thread it is absent, or belongs to
 * another request.
 */
public final class Caller {
  private record Context(Optional<Identity> caller, Optional<Identity> via) {}

  private static final ThreadLocal<Context> CURRENT =
      ThreadLocal.withInitial(() -> new Context(Optional.empty(), Optional.empty()));

  private Caller() {}

  /** Empty without TLS, and for calls that a server makes to itself. */
  public static Optional<Identity> current() {
    return CURRENT.get().caller();
  }

  /** The master that makes this call for the caller, if its console does. */
  public static Optional<Identity> via() {
    return CURRENT.get().via();
  }

  /** Runs {@code work} on this thread on behalf of {@code caller}, and sets {@link #via}. */
  public static <T> T callAs(Optional<Identity> caller, Optional<Identity> via, Supplier<T> work) {
    Context previous = CURRENT.get();
    CURRENT.set(new Context(caller, via));
    try {
      return work.get();
    } finally {
      CURRENT.set(previous);
    }
  }

  /** Like {@link #callAs}, without a result. */
  public static void runAs(Optional<Identity> caller, Optional<Identity> via, Runnable work) {
    Context previous = CURRENT.get();
    CURRENT.set(new Context(caller, via));
    try {
      work.run();
    } finally {
      CURRENT.set(previous);
    }
  }

  /** Fails with PERMISSION if a message names a sender other than the current caller. */
  public static void checkSender(String server) {
    Identity caller = current().orElse(null);
    if (caller != null && !caller.name().equals(server)) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          caller + " may not act as " + new ServerId(server),
          "give each server a certificate with its own name");
    }
  }
}
