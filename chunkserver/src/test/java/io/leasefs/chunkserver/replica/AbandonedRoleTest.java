package io.leasefs.chunkserver.replica;

import static io.leasefs.chunkserver.replica.TestChain.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.replica.TestChain.Node;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.error.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A replica may never hear of its chunk again, as when its file was deleted and the replica is in
 * quarantine. It must then stop holding buffers and sending messages.
 *
 * <pre>
 *   client -> a (primary) -> b -> c        version 1
 * </pre>
 */
class AbandonedRoleTest {
  private static final long TTL = TestChain.TERMS.ttlNanos();

  /** Each member of the chain gives up only after the one before it has. */
  private static final long LONG_ENOUGH = 20 * TTL;

  private final TestChain chain = new TestChain("a", "b", "c");
  private final Node a = chain.node("a");
  private final Node b = chain.node("b");
  private final Node c = chain.node("c");

  /** The servers vanish after each number of messages that one write takes. */
  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c", "ab", "ac", "bc"})
  void survivorsOfAnInterruptedWriteComeToRest(String gone) {
    for (int delivered = 0; delivered <= 4; delivered++) {
      TestChain one = new TestChain("a", "b", "c");
      grantForOneTtl(one);
      var _ = one.append("a", 1, 5, 1, "hello");
      for (int i = 0; i < delivered; i++) {
        one.deliver(one.network.remove());
      }
      one.cut.addAll(List.of(gone.split("")));

      one.pass(LONG_ENOUGH);

      for (Node node : one.nodes.values()) {
        if (!one.cut.contains(node.self.server().name())) {
          assertAtRest(node, delivered + " messages, " + node.self.server());
        }
      }
    }
  }

  @Test
  void writeOfAnAbandonedPrimaryIsAnsweredAndSurvivesInTheNextVersion() {
    grantForOneTtl(chain);
    chain.cut.add("c");
    long ticket = chain.append("a", 1, 5, 1, "hello");
    chain.pass(LONG_ENOUGH);
    assertThat(a.answer(ticket))
        .get()
        .isInstanceOfSatisfying(
            FrameAnswer.Refused.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.STALE_VERSION));

    chain.cut.clear();
    chain.seal(2, "a", "b", "c");
    chain.recover("a", 2, false, false, "b", "c");
    chain.pass(100 * MILLI);
    chain.grantTo(2, 2, "a", "b", "c");
    var _ = chain.append("a", 2, 5, 1, "hello");
    var _ = chain.append("a", 2, 5, 2, "!");
    chain.pass(100 * MILLI);

    assertThat(chain.nodes.values())
        .allSatisfy(node -> assertThat(node.core.report().lengthBytes()).isEqualTo(6));
  }

  /** Its payload buffers have been recycled, so it could forward only wrong bytes. */
  @Test
  void abandonedSecondaryDoesNotResumeItsVersion() {
    chain.grantTo(1, 0, "a", "b", "c");
    long ticket = chain.append("a", 1, 5, 1, "hello");
    chain.deliver(chain.network.remove());
    chain.cut.addAll(List.of("a", "c"));
    chain.pass(LONG_ENOUGH);

    chain.cut.clear();
    chain.pass(TTL);

    assertThat(c.last()).isZero();
    assertThat(a.answer(ticket)).isEmpty();
    assertThat(a.all(ReplicaAction.ReportFailedMember.class))
        .isNotEmpty()
        .allMatch(report -> report.failed().member().equals(b.self.server()));
  }

  @Test
  void abandonedPrimaryGivesALateGrantBack() {
    grantForOneTtl(chain);
    chain.cut.add("b");
    var _ = chain.append("a", 1, 5, 1, "hello");
    chain.pass(LONG_ENOUGH);

    chain.grantTo(1, 0, "a", "b", "c");

    assertThat(a.core.leads(chain.now)).isFalse();
    assertThat(a.all(ReplicaAction.ReleaseLease.class))
        .containsExactly(
            new ReplicaAction.ReleaseLease(new Heartbeat.LeaseName(TestChain.CHUNK, 1)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c"})
  void slowDiskEndsNoRoleWhileTheLeaseLasts(String slow) {
    chain.grantTo(1, 0, "a", "b", "c");
    chain.node(slow).diskRuns = false;
    long ticket = chain.append("a", 1, 5, 1, "hello");
    chain.pass(LONG_ENOUGH);

    chain.node(slow).runDisk();
    chain.pass(100 * MILLI);

    assertThat(a.answer(ticket)).get().isNotInstanceOf(FrameAnswer.Refused.class);
    assertThat(c.committed()).isOne();
    assertThat(a.all(ReplicaAction.ReportFailedMember.class)).isEmpty();
  }

  @Test
  void seedAsksItsTargetsOnlyWhileTheMasterRepeatsTheCommand() {
    chain.seal(2, "a", "b", "c");
    chain.cut.add("c");
    for (int i = 0; i < 20; i++) {
      chain.recover("a", 2, false, false, "c");
      chain.pass(TTL);
      assertThat(a.core.wakeAt()).isNotEqualTo(Long.MAX_VALUE);
    }

    chain.pass(LONG_ENOUGH);
    assertAtRest(a, "the seed");

    chain.cut.clear();
    chain.recover("a", 2, false, false, "c");
    chain.pass(100 * MILLI);
    assertThat(c.core.report().accepted()).isEqualTo(2);
  }

  private static void grantForOneTtl(TestChain chain) {
    long end = chain.now + TTL;
    chain
        .node("a")
        .step(new ReplicaEvent.Granted(TestChain.grant(1, 0, "a", "b", "c"), at -> at < end));
  }

  private static void assertAtRest(Node node, String what) {
    assertThat(node.core.wakeAt()).as("next tick: " + what).isEqualTo(Long.MAX_VALUE);
    assertThat(node.core.pendingBytes()).as("payload in memory: " + what).isZero();
    assertThat(node.core.firstForwardableSerial()).as(what).isGreaterThan(node.last());
  }
}
