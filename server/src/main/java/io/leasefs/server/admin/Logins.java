package io.leasefs.server.admin;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;

/**
 * One-time login codes and the browser sessions that they start. Both are random and exist only in
 * memory. Thread-safe.
 */
final class Logins<T> {
  static final Duration CODE_TTL = Duration.ofMinutes(5);
  static final Duration SESSION_TTL = Duration.ofHours(8);
  static final int MAX_ENTRIES = 1024;
  private static final int SECRET_BYTES = 32;

  private final SecureRandom random = new SecureRandom();
  private final Cache<String, T> codes;
  private final Cache<String, T> sessions;

  Logins(Ticker ticker) {
    codes = table(ticker, CODE_TTL);
    sessions = table(ticker, SESSION_TTL);
  }

  /** Returns a code that logs in as this holder. */
  String newCode(T holder) {
    return add(codes, holder);
  }

  /** Consumes a code; empty if it is unknown, used or expired. */
  Optional<T> redeem(String code) {
    return Optional.ofNullable(codes.getIfPresent(code))
        .filter(holder -> codes.asMap().remove(code, holder));
  }

  String startSession(T holder) {
    return add(sessions, holder);
  }

  Optional<T> find(String session) {
    return Optional.ofNullable(sessions.getIfPresent(session));
  }

  void endSession(String session) {
    sessions.invalidate(session);
  }

  private String add(Cache<String, T> table, T holder) {
    byte[] bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    String secret = HexFormat.of().formatHex(bytes);
    table.put(secret, holder);
    return secret;
  }

  private static <T> Cache<String, T> table(Ticker ticker, Duration ttl) {
    return CacheBuilder.newBuilder()
        .ticker(ticker)
        .concurrencyLevel(1)
        .maximumSize(MAX_ENTRIES)
        .expireAfterWrite(ttl)
        .build();
  }
}
