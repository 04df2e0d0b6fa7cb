package io.leasefs.server.security;

import io.leasefs.common.api.ChunkTokens.Range;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.SigningKey;
import io.leasefs.common.api.ChunkTokens.Token;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.token.Claims;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * Signs tokens at a master. Thread-safe.
 *
 * <p>Time is divided into periods of one token lifetime, each with a random key. Chunkservers
 * receive a key one period before it signs and keep it for one period afterwards. Keys exist only
 * in memory, so a log or backup cannot be used to forge a token.
 */
public final class TokenSigner {
  private static final int SECRET_BYTES = 32;

  private record Secret(long id, String text) {}

  private final long ttlNanos;
  private final RandomSource random;
  private final LongSupplier nanos;

  /** By period; at most three. Guarded by this. */
  private final TreeMap<Long, Secret> secrets = new TreeMap<>();

  /** The random source must be cryptographically strong, and the clock monotonic. */
  public TokenSigner(long ttlNanos, RandomSource random, LongSupplier nanos) {
    this.ttlNanos = ttlNanos;
    this.random = random;
    this.nanos = nanos;
  }

  /** Grants the requested access to a range of chunks. The caller has checked permissions. */
  public Token sign(String holder, Request request, Range chunks) {
    return sign(holder, request, chunks, UnaryOperator.identity());
  }

  /** The same for a holder who may not read the chunks. It needs feature level 5. */
  public Token signWithoutChecksums(String holder, Request request, Range chunks) {
    return sign(holder, request, chunks, Claims::withoutChecksums);
  }

  private Token sign(String holder, Request request, Range chunks, UnaryOperator<Claims> limit) {
    SigningKey key = keys().get(1);
    Claims claims =
        new Claims(
            key.id(),
            key.ttlNanos() - ttlNanos,
            Claims.accessOf(request),
            chunks,
            request.session());
    return new Token(limit.apply(claims).sign(key.secret(), holder), chunks, ttlNanos);
  }

  /** The previous, current and next key. */
  public synchronized List<SigningKey> keys() {
    long now = nanos.getAsLong();
    long period = Math.floorDiv(now, ttlNanos);
    secrets.headMap(period - 1).clear();
    return List.of(key(period - 1, now), key(period, now), key(period + 1, now));
  }

  private SigningKey key(long period, long now) {
    Secret secret = secrets.computeIfAbsent(period, absent -> newSecret());
    return new SigningKey(secret.id(), secret.text(), (period + 2) * ttlNanos - now);
  }

  private Secret newSecret() {
    ByteBuffer bytes = ByteBuffer.allocate(SECRET_BYTES);
    while (bytes.hasRemaining()) {
      bytes.putLong(random.nextLong());
    }
    return new Secret(random.nextLong(), Base64.getEncoder().encodeToString(bytes.array()));
  }
}
