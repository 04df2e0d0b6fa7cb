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

  /** An address that is free now and was not returned recently. */
  public static ServerAddress next() throws IOException {
    for (int attempt = 1; ; attempt++) {
      int port = FIRST + next.getAndIncrement() % COUNT;
      try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return new ServerAddress("127.0.0.1", port);
      } catch (BindException e) {
        if (attempt == COUNT) {
          throw e;
        }
      }
    }
  }
}
