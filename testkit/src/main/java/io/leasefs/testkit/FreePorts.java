package io.leasefs.testkit;

import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Loopback ports for servers whose addresses must be known before they start. */
public final class FreePorts {
  // Below the range from which Linux assigns ports, so no connection takes one in the meantime.
  private static final int FIRST = 20_000;
  private static final int COUNT = 12_000;
  private static final AtomicInteger next = new AtomicInteger(new SecureRandom().nextInt(COUNT));

  private FreePorts() {}

  static boolean isFree(int port) throws IOException {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return true;
    } catch (BindException taken) {
      return false;
    }
  }

  /** An address that is free now and was not returned recently. */
  public static ServerAddress next() throws IOException {
    for (int attempt = 0; attempt < COUNT; attempt++) {
      int port = FIRST + next.getAndIncrement() % COUNT;
      if (isFree(port)) {
        return new ServerAddress("127.0.0.1", port);
      }
    }
    throw new BindException("no free port from " + FIRST + " to " + (FIRST + COUNT - 1));
  }
}
