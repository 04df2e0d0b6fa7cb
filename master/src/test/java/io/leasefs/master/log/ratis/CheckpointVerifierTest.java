package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.leasefs.common.model.FeatureLevel;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class CheckpointVerifierTest {
  private static byte[] checkpoint() throws IOException {
    ReplicatedState state = new ReplicatedState();
    var _ = state.apply(1, 1, new Operation.FoundCluster("c1", 7, FeatureLevel.INITIAL));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    state.writeCheckpoint(out);
    return out.toByteArray();
  }

  private static void verify(byte[] bytes, int pieceBytes) throws IOException {
    CheckpointVerifier verifier = new CheckpointVerifier();
    for (int at = 0; at < bytes.length; at += pieceBytes) {
      verifier.update(ByteBuffer.wrap(bytes, at, Math.min(pieceBytes, bytes.length - at)));
    }
    verifier.finish();
  }

  @Test
  void acceptsACheckpointInPiecesOfAnySize() throws IOException {
    byte[] bytes = checkpoint();
    for (int size = 1; size <= bytes.length; size++) {
      int pieceBytes = size;
      assertThatCode(() -> verify(bytes, pieceBytes)).doesNotThrowAnyException();
    }
  }

  @Test
  void refusesAChangeOfAnyByte() throws IOException {
    byte[] bytes = checkpoint();
    for (int at = 0; at < bytes.length; at++) {
      byte[] changed = bytes.clone();
      changed[at] ^= 0x40;
      assertThatIOException().isThrownBy(() -> verify(changed, 7));
    }
  }

  @Test
  void refusesAnyOtherLength() throws IOException {
    byte[] bytes = checkpoint();
    for (int length = 0; length < bytes.length; length++) {
      byte[] prefix = Arrays.copyOf(bytes, length);
      assertThatIOException().isThrownBy(() -> verify(prefix, 7));
    }
    assertThatIOException().isThrownBy(() -> verify(Arrays.copyOf(bytes, bytes.length + 1), 7));
  }
}
