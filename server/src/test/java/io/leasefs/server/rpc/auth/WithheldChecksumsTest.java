package io.leasefs.server.rpc.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ChunkTokens.Range;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.rpc.codec.ChunkCodec;
import io.leasefs.common.token.Claims;
import io.leasefs.proto.v1.FrameHeaderProto;
import io.leasefs.proto.v1.NamedAnswerProto;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WithheldChecksumsTest {
  private static final ChunkSeal SEAL = new ChunkSeal(3, 100, 4711);

  private final WithheldChecksums checksums = new WithheldChecksums();

  @Test
  void onlyTheChunksOfSuchTokensLoseTheirChecksums() {
    Claims claims = new Claims(1, 0, (byte) 1, new Range(new ChunkHandle(1), 2), 7);
    admit(1, claims.withoutChecksums());
    admit(2, claims);
    var applied = new FrameAnswer.Applied(0, 1, 3, Optional.of(SEAL));
    var full = new FrameAnswer.ChunkFull(1, SEAL);

    assertThat(checksums.shown(answer(1, applied)))
        .isEqualTo(
            answer(1, new FrameAnswer.Applied(0, 1, 3, Optional.of(SEAL.withoutChecksum()))));
    assertThat(checksums.shown(answer(1, full)))
        .isEqualTo(answer(1, new FrameAnswer.ChunkFull(1, SEAL.withoutChecksum())));
    assertThat(checksums.shown(answer(2, applied))).isEqualTo(answer(2, applied));
  }

  private void admit(long chunk, Claims claims) {
    checksums.admitted(
        FrameHeaderProto.newBuilder()
            .setChunk(chunk)
            .setAccessToken(claims.sign("AAAA", "bob"))
            .build());
  }

  private static NamedAnswerProto answer(long chunk, FrameAnswer answer) {
    return ChunkCodec.toProto(new NamedAnswer(new ChunkHandle(chunk), 7, 1, answer));
  }
}
