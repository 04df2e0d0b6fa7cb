package io.leasefs.master.reconfig;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import org.junit.jupiter.api.Test;

class FailedLinksTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(1);
  private static final ServerId A = new ServerId("a");
  private static final ServerId B = new ServerId("b");

  private final FailedLinks links = new FailedLinks();

  @Test
  void failureAppliesToOneChunkAndDirectionUntilTheLinkWorks() {
    links.failed(CHUNK, A, B, 0);
    assertThat(links.of(CHUNK).hasFailed(A, B)).isTrue();
    assertThat(links.of(CHUNK).hasFailed(B, A)).isFalse();
    assertThat(links.of(new ChunkHandle(2)).hasFailed(A, B)).isFalse();

    links.worked(CHUNK, A, B);
    assertThat(links.of(CHUNK).hasFailed(A, B)).isFalse();
  }

  @Test
  void failureExpiresUnlessItIsReportedAgain() {
    links.failed(CHUNK, A, B, 0);
    links.failed(CHUNK, B, A, 0);
    links.failed(CHUNK, A, B, 1);

    links.expire(FailedLinks.RETENTION_NANOS);

    assertThat(links.of(CHUNK).hasFailed(A, B)).isTrue();
    assertThat(links.of(CHUNK).hasFailed(B, A)).isFalse();
  }

  @Test
  void oldestFailureIsDroppedAtCapacity() {
    for (int i = 0; i <= FailedLinks.CAPACITY; i++) {
      links.failed(new ChunkHandle(1L + i), A, B, 0);
    }

    assertThat(links.of(CHUNK).hasFailed(A, B)).isFalse();
    assertThat(links.of(new ChunkHandle(2)).hasFailed(A, B)).isTrue();
  }
}
