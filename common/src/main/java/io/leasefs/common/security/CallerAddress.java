package io.leasefs.common.security;

/**
 * Tells a service method from which host its request came. Like {@link Caller}, it is set only
 * while the RPC layer calls into a service, and only for the methods that need it.
 */
public final class CallerAddress {
  private static final ThreadLocal<String> CURRENT = ThreadLocal.withInitial(() -> "");

  private CallerAddress() {}

  /** Empty if it is not set. */
  public static String current() {
    return CURRENT.get();
  }

  /** Runs {@code work} on this thread with the address set. */
  public static void runFrom(String address, Runnable work) {
    String previous = CURRENT.get();
    CURRENT.set(address);
    try {
      work.run();
    } finally {
      CURRENT.set(previous);
    }
  }
}
