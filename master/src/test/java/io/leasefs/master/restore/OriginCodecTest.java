package io.leasefs.master.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.RewriteOrigins;
import io.leasefs.common.security.Role;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class OriginCodecTest {
  private static final FileId FILE = new FileId(Ordinal.of(1, 1L << 30));

  @Test
  void aClientsRewriteNamesTheFileOfItsReplica() {
    assertThat(decode(ChunkOrigin.REWRITE)).isEqualTo(new Origin.Rewrite(FILE));
  }

  @Test
  void theWidestStripeOfALargeClusterFits() {
    Origin parity = parity(1L << 33, 1L << 33);
    assertThat(decode(OriginCodec.encode(parity))).isEqualTo(parity);
  }

  @Test
  void aStripeThatDoesNotFitKeepsItsMembers() {
    Origin.Parity parity = parity(Ordinal.MAX_INDEX, 1L << 45);
    assertThat(((Origin.Parity) decode(OriginCodec.encode(parity))).data())
        .isEqualTo(parity.data().stream().map(Origin.Coded::withoutOrigin).toList());
  }

  @Test
  void corruptParityIsUnknown() {
    ChunkOrigin intact = OriginCodec.encode(parity(7, 0));
    for (int bit = 0; bit < 8 * intact.length(); bit++) {
      byte[] bytes = intact.toBytes();
      bytes[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThat(decode(ChunkOrigin.of(bytes))).isEqualTo(Origin.UNKNOWN);
    }
  }

  @Test
  void aCorruptWriterIsNotAnUncheckedRewrite() {
    byte[] bytes = RewriteOrigins.of(new Identity("ann", Role.USER)).toBytes();
    bytes[1] = 0;
    assertThat(decode(ChunkOrigin.of(bytes))).isEqualTo(Origin.UNKNOWN);
  }

  private static Origin.Parity parity(long handle, long offset) {
    var coded =
        new Origin.Coded(
            new ChunkHandle(handle),
            2,
            66,
            new ChunkSeal(70, 64 << 20, Integer.MIN_VALUE),
            new Origin.Copy(FILE, offset));
    return new Origin.Parity(new ErasureScheme(10, 4), 11, Collections.nCopies(10, coded));
  }

  private static Origin decode(ChunkOrigin origin) {
    return OriginCodec.decode(
        new ChunkSpec(new ChunkHandle(1), FILE, 1, Durability.SYNCED, origin));
  }
}
