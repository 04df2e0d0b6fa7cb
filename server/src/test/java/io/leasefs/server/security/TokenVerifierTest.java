package io.leasefs.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Range;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.SigningKey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TokenVerifierTest {
  private static final long TTL = 1000;
  private static final ChunkHandle CHUNK = new ChunkHandle(7);
  private static final Request WRITE = new Request(Access.WRITE, CHUNK, 3);

  private final Random random = new Random(1);
  private long now;
  private final TokenSigner signer = signer(-1500);
  private final TokenVerifier verifier = new TokenVerifier(() -> now + 987_654_321);

  @Test
  void aTokenLastsExactlyItsLifetimeWhereverItFallsInAKeysPeriod() {
    for (int round = 0; round < 50; round++) {
      verifier.accept(signer.keys());
      now += random.nextLong(TTL); // The key may change, with no further heartbeat.
      String token = sign(signer);
      now += TTL - 1;
      assertThat(refusal("etl", token, WRITE)).isEmpty();
      now++;
      assertThat(refusal("etl", token, WRITE)).contains(ErrorCode.BUSY);
    }
  }

  @Test
  void aTokenIsForOneHolderAccessRangeAndSession() {
    verifier.accept(signer.keys());
    String token = sign(signer);
    assertThat(refusal("etl", token, new Request(Access.WRITE, new ChunkHandle(8), 3))).isEmpty();
    assertThat(refusal("analyst", token, WRITE)).contains(ErrorCode.PERMISSION);
    for (Request other :
        List.of(
            new Request(Access.READ, CHUNK, 3),
            new Request(Access.WRITE, CHUNK, 4),
            new Request(Access.WRITE, new ChunkHandle(6), 3),
            new Request(Access.WRITE, new ChunkHandle(9), 3))) {
      assertThat(refusal("etl", token, WRITE, other)).contains(ErrorCode.PERMISSION);
    }
  }

  @Test
  void everyChangedOrShortenedTokenIsRefused() {
    verifier.accept(signer.keys());
    String token = sign(signer);
    for (int at = 0; at < token.length(); at++) {
      assertThat(refusal("etl", token.substring(0, at), WRITE)).contains(ErrorCode.PERMISSION);
      for (char other : "AB/=!é".toCharArray()) {
        String changed = token.substring(0, at) + other + token.substring(at + 1);
        assertThat(refusal("etl", changed, WRITE).isEmpty()).isEqualTo(changed.equals(token));
      }
    }
  }

  @Test
  void tokensOfTheFormerLeaderStayValid() {
    verifier.accept(signer.keys());
    String old = sign(signer);
    TokenSigner next = signer(42);
    assertThat(refusal("etl", sign(next), WRITE)).contains(ErrorCode.BUSY);
    verifier.accept(next.keys());
    assertThat(refusal("etl", sign(next), WRITE)).isEmpty();
    assertThat(refusal("etl", old, WRITE)).isEmpty();
  }

  @Test
  void theOldestKeysAreDroppedAtTheLimit() {
    verifier.accept(signer.keys());
    String old = sign(signer);
    for (int leader = 0; leader < TokenVerifier.MAX_KEYS; leader++) {
      now++;
      TokenSigner next = signer(0);
      verifier.accept(next.keys());
      assertThat(refusal("etl", sign(next), WRITE)).isEmpty();
    }
    assertThat(refusal("etl", old, WRITE)).contains(ErrorCode.BUSY);
  }

  @Test
  void keysAreReplacedAndNeverPrinted() {
    List<String> secrets = signer.keys().stream().map(SigningKey::secret).toList();
    assertThat(signer.keys().toString()).doesNotContain(secrets);
    now += 3 * TTL;
    assertThat(signer.keys()).extracting(SigningKey::secret).doesNotContainAnyElementsOf(secrets);
  }

  private TokenSigner signer(long clockOffset) {
    return new TokenSigner(TTL, random::nextLong, () -> now + clockOffset);
  }

  private static String sign(TokenSigner master) {
    return master.sign("etl", WRITE, new Range(CHUNK, 2)).text();
  }

  private Optional<ErrorCode> refusal(String holder, String token, Request... needed) {
    try {
      verifier.verify(holder, token, List.of(needed));
      return Optional.empty();
    } catch (LeaseFsException e) {
      return Optional.of(e.code());
    }
  }
}
