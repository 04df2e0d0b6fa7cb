package io.leasefs.server.rpc.auth;

import io.leasefs.common.token.Claims;
import io.leasefs.proto.v1.FrameHeaderProto;
import io.leasefs.proto.v1.NamedAnswerProto;
import io.leasefs.proto.v1.ReadRequestProto;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the checksums of chunks from a client that may write them but not read them, because it
 * could work out their content. One instance serves one stream of frames. Thread-safe.
 */
public final class WithheldChecksums {
  /** Beyond this many chunks, no answer of the stream has a checksum. */
  private static final int MAX_CHUNKS = 4_096;

  private final Set<Long> chunks = ConcurrentHashMap.newKeySet();

  /** Notes a frame whose token has been verified. */
  public void admitted(FrameHeaderProto frame) {
    if (chunks.size() < MAX_CHUNKS
        && Claims.parse(frame.getAccessToken()).filter(Claims::withholdsChecksums).isPresent()) {
      chunks.add(frame.getChunk());
    }
  }

  /** Returns the answer as the client may see it. */
  public NamedAnswerProto shown(NamedAnswerProto answer) {
    if (chunks.isEmpty() || (chunks.size() < MAX_CHUNKS && !chunks.contains(answer.getChunk()))) {
      return answer;
    }
    NamedAnswerProto.Builder shown = answer.toBuilder();
    if (answer.getApplied().hasSeal()) {
      shown.getAppliedBuilder().getSealBuilder().clearChecksum();
    } else if (answer.getChunkFull().hasSeal()) {
      shown.getChunkFullBuilder().getSealBuilder().clearChecksum();
    }
    return shown.build();
  }

  /** A writer may ask for a chunk's length, and the reply must not confirm a guessed checksum. */
  public static ReadRequestProto withoutGuess(ReadRequestProto read) {
    return read.getLengthBytes() == 0 && read.hasSeal()
        ? read.toBuilder().setSeal(read.getSeal().toBuilder().clearChecksum()).build()
        : read;
  }
}
