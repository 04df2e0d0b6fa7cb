package io.leasefs.server.security;

import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.SigningKey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.token.Claims;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Verifies tokens at a chunkserver. It keeps the keys of former leaders until they expire, so their
 * tokens stay valid through a restart or failover. Thread-safe.
 */
public final class TokenVerifier {
  static final int MAX_KEYS = 64;

  private record Held(SigningKey key, long receivedAt) {
    long nanosLeft(long now) {
      return key.ttlNanos() - (now - receivedAt);
    }
  }

  private final LongSupplier nanos;
  private final Map<Long, Held> keys = new ConcurrentHashMap<>();

  /** The clock must be monotonic; its origin does not matter. */
  public TokenVerifier(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Adds keys that have just arrived, and updates the expiry of known ones. */
  public synchronized void accept(List<SigningKey> received) {
    long now = nanos.getAsLong();
    received.forEach(key -> keys.put(key.id(), new Held(key, now)));
    keys.values().removeIf(held -> held.nanosLeft(now) <= 0);
    while (keys.size() > MAX_KEYS) {
      keys.remove(
          Collections.min(keys.values(), Comparator.comparingLong(Held::receivedAt)).key().id());
    }
  }

  /**
   * Checks that a token gives its holder all the needed access.
   *
   * @throws LeaseFsException {@link ChunkTokens#stale} if a new token may help, or else PERMISSION
   */
  public void verify(String holder, String token, List<Request> needed) {
    Claims claims =
        Claims.parse(token).orElseThrow(() -> denied(holder + " sent no valid access token"));
    for (Request request : needed) {
      if (!claims.allow(request)) {
        throw denied("the access token of " + holder + " does not grant " + request);
      }
    }
    Held held = keys.get(claims.keyId());
    if (held == null) {
      throw ChunkTokens.stale();
    }
    String expected = claims.sign(held.key().secret(), holder);
    if (!MessageDigest.isEqual(
        expected.getBytes(StandardCharsets.UTF_8), token.getBytes(StandardCharsets.UTF_8))) {
      throw denied("the access token was not issued to " + holder);
    }
    if (held.nanosLeft(nanos.getAsLong()) <= claims.marginNanos()) {
      throw ChunkTokens.stale();
    }
  }

  private static LeaseFsException denied(String message) {
    return new LeaseFsException(
        ErrorCode.PERMISSION, message, "get a token from the master with GetChunkToken");
  }
}
