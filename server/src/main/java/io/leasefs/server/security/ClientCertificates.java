package io.leasefs.server.security;

import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Remembers when the certificates of the users and administrators that have connected expire. The
 * latest date of a name counts, so a renewal replaces the old one. Thread-safe.
 */
public final class ClientCertificates {
  /** Beyond this, the names that expire last are forgotten. */
  static final int MAX_NAMES = 1000;

  /** A user who has not returned this long after the expiry is taken to have left. */
  private static final long KEEP_EXPIRED_MILLIS = TimeUnit.DAYS.toMillis(7);

  private final Map<String, Long> expiries = new HashMap<>(); // guarded by this
  private final Predicate<String> isRevoked;

  ClientCertificates(Predicate<String> isRevoked) {
    this.isRevoked = isRevoked;
  }

  /** Ignores servers, which report their own certificates. */
  public synchronized void record(Identity identity, long expiryMillis) {
    if (identity.role() == Role.USER || identity.role() == Role.ADMIN) {
      expiries.merge(identity.name(), expiryMillis, Math::max);
      if (expiries.size() > MAX_NAMES) {
        expiries.remove(
            Collections.max(expiries.entrySet(), Map.Entry.comparingByValue()).getKey());
      }
    }
  }

  /** Unix times by name. Forgets the names that are revoked or have long expired. */
  public synchronized Map<String, Long> expiryMillis(long wallMillis) {
    expiries.keySet().removeIf(isRevoked);
    expiries.values().removeIf(expiry -> expiry < wallMillis - KEEP_EXPIRED_MILLIS);
    return new TreeMap<>(expiries);
  }
}
