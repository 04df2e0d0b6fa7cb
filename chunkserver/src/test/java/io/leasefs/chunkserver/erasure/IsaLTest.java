package io.leasefs.chunkserver.erasure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasefs.common.checksum.ReedSolomon;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IsaLTest {
  @ParameterizedTest
  @ValueSource(ints = {8, 56, 64, 72, 1_000, StripeDecoder.SLICE_BYTES})
  void theLibraryIsUsedAndGivesTheBytesOfTheJavaCode(int length) {
    assumeTrue(IsaL.findLibrary().isPresent(), "ISA-L is not installed");
    Random random = new Random(length);
    List<byte[]> inputs = Stream.generate(() -> new byte[length + 64]).limit(10).toList();
    inputs.forEach(random::nextBytes);
    int[] factors = random.ints(inputs.size(), 0, 256).toArray();
    byte[] expected = inputs.getFirst().clone();
    byte[] found = expected.clone();

    ReedSolomon.JAVA.combine(factors, inputs, expected, length);
    IsaL.OR_JAVA.combine(factors, inputs, found, length);

    assertThat(IsaL.OR_JAVA).isInstanceOf(IsaL.class);
    assertThat(found).isEqualTo(expected);
  }

  @Test
  void aShortArrayIsRefused() {
    assertThatThrownBy(
            () -> IsaL.OR_JAVA.combine(new int[] {2}, List.of(new byte[64]), new byte[128], 128))
        .isInstanceOf(IndexOutOfBoundsException.class);
  }

  @Test
  void oneWrongProductDisablesALibrary() {
    ReedSolomon.Combiner wrong =
        (factors, inputs, output, length) -> {
          ReedSolomon.JAVA.combine(factors, inputs, output, length);
          if (factors[0] == 200) {
            output[17]++;
          }
        };
    assertThat(IsaL.agreesWithJava(wrong)).isFalse();
  }
}
