package io.leasefs.hadoop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.leasefs.common.checksum.ReedSolomon;
import io.leasefs.common.model.ErasureScheme;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.hadoop.io.erasurecode.ErasureCoderOptions;
import org.apache.hadoop.io.erasurecode.rawcoder.RSRawEncoder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the erasure code with that of HDFS, which only this module has. */
class ReedSolomonTest {
  private static final int BYTES = 2_056;

  @ParameterizedTest
  @ValueSource(strings = {"rs-2-2", "rs-3-2", "rs-6-3", "rs-10-4"})
  @Tag("slow")
  void anyMembersOfAStripeThatHdfsEncodedGiveTheOthers(String name) throws IOException {
    ErasureScheme scheme = ErasureScheme.parse(name);
    byte[][] members = new byte[scheme.width()][BYTES];
    byte[][] data = Arrays.copyOf(members, scheme.data());
    Arrays.stream(data).forEach(new Random(1)::nextBytes);
    new RSRawEncoder(new ErasureCoderOptions(scheme.data(), scheme.parity()))
        .encode(data, Arrays.copyOfRange(members, scheme.data(), scheme.width()));

    Set<Integer> all = IntStream.range(0, scheme.width()).boxed().collect(Collectors.toSet());
    for (Set<Integer> lost : Sets.combinations(all, scheme.parity())) {
      Map<Integer, byte[]> known = new TreeMap<>();
      Sets.difference(all, lost).forEach(index -> known.put(index, members[index]));
      for (int index : lost) {
        assertThat(ReedSolomon.compute(known, index))
            .as("%d of the lost %s", index, lost)
            .isEqualTo(members[index]);
      }
    }
  }
}
