package io.leasefs.mirror.tree;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicationRuleTest {
  @ParameterizedTest
  @CsvSource({"3, 2, 3, 2", "2, 3, 2, 3", "3, 2, 5, 2", "3, 2, 1, 1"})
  void defaultBecomesTheTargetsDefaultAndNoCopyGetsMore(
      int sourceDefault, int targetDefault, int original, int copy) {
    ReplicationRule rule = ReplicationRule.between(sourceDefault, targetDefault);

    assertThat(rule.of(Entries.withReplication(original))).isEqualTo(copy);
  }
}
