package io.leasefs.master.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerId;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class QuorumCheckTest {
  private static final ServerId A = new ServerId("a");
  private static final ServerId B = new ServerId("b");
  private static final ServerId C = new ServerId("c");
  private final QuorumCheck check = new QuorumCheck(A, 7, new Voters(Set.of(A, B, C), Set.of()));

  @Test
  void asksOnlyTheLastQuorumUntilItFails() {
    assertThat(check.begin(Set.of(A, B))).containsExactly(B);
    assertThat(check.answered(B, OptionalLong.empty())).containsExactly(C);
    assertThat(check.quorum()).isEmpty();
    assertThat(check.answered(C, OptionalLong.of(7))).isEmpty();
    assertThat(check.quorum()).contains(Set.of(A, C));
  }

  @Test
  void peersInOtherTermsDoNotConfirm() {
    assertThat(check.begin(Set.of())).containsExactly(B, C);
    check.answered(B, OptionalLong.of(8));
    assertThat(check.hasFailed()).isFalse();
    check.answered(C, OptionalLong.of(0));
    assertThat(check.hasFailed()).isTrue();
    assertThat(check.quorum()).isEmpty();
  }

  @Test
  void membershipChangeNeedsBothMajorities() {
    QuorumCheck joint = new QuorumCheck(A, 7, new Voters(Set.of(A, B, C), Set.of(A, B)));
    assertThat(joint.begin(Set.of(A, C))).containsExactly(B, C);
    joint.answered(C, OptionalLong.of(7));
    assertThat(joint.quorum()).isEmpty();
    joint.answered(B, OptionalLong.of(7));
    assertThat(joint.quorum()).isPresent();
  }
}
