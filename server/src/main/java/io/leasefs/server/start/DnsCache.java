package io.leasefs.server.start;

import java.security.Security;

/** Shortens the JDK's DNS cache, whose default of 30 seconds is longer than a lease. */
public final class DnsCache {
  private static final String SECONDS = "1";

  /** What the JDK's own java.security file sets for failed lookups. */
  private static final String JDK_NEGATIVE_SECONDS = "10";

  private DnsCache() {}

  /** Must run before the first lookup. Values that the operator has set are kept. */
  public static void shorten() {
    if (Security.getProperty("networkaddress.cache.ttl") == null) {
      Security.setProperty(
          "networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", SECONDS));
    }
    if (JDK_NEGATIVE_SECONDS.equals(Security.getProperty("networkaddress.cache.negative.ttl"))) {
      Security.setProperty(
          "networkaddress.cache.negative.ttl",
          System.getProperty("sun.net.inetaddr.negative.ttl", SECONDS));
    }
  }
}
