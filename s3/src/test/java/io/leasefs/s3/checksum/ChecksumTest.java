package io.leasefs.s3.checksum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ChecksumTest {
  @Test
  void crcsHaveTheirPublishedCheckValues() {
    byte[] check = "123456789".getBytes(UTF_8);
    assertThat(Digests.hex(ChecksumAlgorithm.CRC32.newDigest().digest(check)))
        .isEqualTo("cbf43926");
    assertThat(Digests.hex(ChecksumAlgorithm.CRC32C.newDigest().digest(check)))
        .isEqualTo("e3069283");
    assertThat(Digests.hex(ChecksumAlgorithm.CRC64NVME.newDigest().digest(check)))
        .isEqualTo("ae8b14860a799888");
  }

  @Test
  void theCrcsOfPartsCombineToThatOfTheWhole() {
    byte[] whole = new byte[1000];
    new Random(1).nextBytes(whole);
    for (ChecksumAlgorithm algorithm :
        List.of(ChecksumAlgorithm.CRC32, ChecksumAlgorithm.CRC32C, ChecksumAlgorithm.CRC64NVME)) {
      for (int cut : new int[] {0, 1, 333, 1000}) {
        assertThat(of(algorithm, whole, 0, cut).append(of(algorithm, whole, cut, 1000), 1000 - cut))
            .isEqualTo(of(algorithm, whole, 0, 1000));
      }
    }
  }

  private static Checksum of(ChecksumAlgorithm algorithm, byte[] bytes, int from, int to) {
    return Checksum.of(
        algorithm, algorithm.newDigest().digest(Arrays.copyOfRange(bytes, from, to)));
  }
}
