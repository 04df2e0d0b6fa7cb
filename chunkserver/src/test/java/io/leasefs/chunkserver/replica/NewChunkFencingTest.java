package io.leasefs.chunkserver.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.LeaseGrant;
import java.util.List;
import org.junit.jupiter.api.Test;

class NewChunkFencingTest {
  @Test
  void firstVersionEnforcesTheTokenOfItsGrant() {
    TestChain chain = new TestChain("a");
    LeaseGrant plain = TestChain.grant(1, 0, "a");
    chain
        .node("a")
        .step(
            new ReplicaEvent.Granted(
                new LeaseGrant(
                    plain.spec(), plain.token(), plain.configuration(), plain.peers(), 9, 0),
                at -> true));
    for (MutationKind kind :
        List.of(
            MutationKind.APPEND, MutationKind.WRITE, MutationKind.TRUNCATE, MutationKind.SEAL)) {
      long ticket = chain.frame("a", TestChain.frame(1, 5, 1, kind, 0, ""));
      assertThat(chain.node("a").answer(ticket))
          .contains(new FrameAnswer.Refused(ErrorCode.FENCED, "a newer token is in force: 9"));
    }
    assertThat(chain.node("a").last()).isZero();
  }
}
