package io.leasefs.chunkserver.replica;

import static io.leasefs.chunkserver.replica.TestChain.CHUNK;
import static io.leasefs.chunkserver.replica.TestChain.MILLI;
import static io.leasefs.chunkserver.replica.TestChain.SPEC;
import static io.leasefs.chunkserver.replica.TestChain.frame;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.replica.TestChain.Node;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.SettledCommand;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.model.ChunkSeal;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** A chunk is sealed at serial 2. Replicas a and b have started a reopening, and c has not. */
@NullMarked
class ReopeningTest {
  private final TestChain chain = new TestChain("a", "b", "c");
  private final Node a = chain.node("a");
  private final Node b = chain.node("b");
  private final Node c = chain.node("c");
  private final ChunkSeal seal;

  ReopeningTest() {
    chain.grantTo(1, 0, "a", "b", "c");
    chain.append("a", 1, 5, 1, "hello");
    chain.frame("a", frame(1, 5, 2, MutationKind.SEAL, 0, ""));
    chain.pass(100 * MILLI);
    seal = c.core.report().seal().orElseThrow();
    chain.recover("a", 2, false, true, "b");
    chain.deliverAll();
  }

  @Test
  void sealIsServedUntilTheReopeningIsCommitted() {
    chain.recover("a", 3, false, true, "b");
    chain.deliverAll();
    assertThat(servesSeal(a)).isTrue();
    assertThat(servesSeal(b)).isTrue();

    chain.grantTo(3, 4, "a", "b");
    assertThat(servesSeal(a)).isFalse();
  }

  /** A master that is restored from a backup knows only the first seal. */
  @Test
  void reportedSealIsServedUntilASecondSealIsCommitted() {
    chain.recover("a", 3, true, false, "b", "c");
    chain.deliverAll();
    assertThat(b.core.report().seal()).contains(seal);
    assertThat(servesSeal(b)).isTrue();

    b.step(new ReplicaEvent.Commanded(new SettledCommand(CHUNK, 3, 4)));
    assertThat(servesSeal(b)).isFalse();
  }

  @Test
  void sealIsNotServedAfterAWriteEvenIfTheCommitPointWasLost() {
    chain.grantTo(2, 3, "a", "b");
    chain.frame("a", frame(2, 6, 1, MutationKind.WRITE, 0, "j"));
    chain.deliverAll();

    assertThat(servesSeal(b)).isFalse();
    assertThat(servesSeal(restartWithNothingCommitted(b))).isFalse();
  }

  @Test
  void sealBelowAReopeningCanStillBeCommitted() {
    Node restarted = restartWithNothingCommitted(b);
    restarted.step(new ReplicaEvent.Commanded(new SettledCommand(CHUNK, 1, seal.serial())));

    assertThat(restarted.core.report().seal()).contains(seal);
    assertThat(servesSeal(restarted)).isTrue();
  }

  @Test
  void uncommittedSealKeepsItsChecksumWhenTheReopeningIsCut() {
    Node restarted = restartWithNothingCommitted(b);
    chain.recover("c", 3, false, true, "b");
    List.copyOf(chain.network).forEach(chain::deliver);

    assertThat(restarted.last()).isEqualTo(seal.serial());
    assertThat(restarted.core.report().seal()).contains(seal);
  }

  /** The new seal's checksum is ready while the committed seal is still the old one. */
  @Test
  void sealAfterAnUncommittedReopeningIsReportedWhenItCommits() {
    chain.recover("a", 3, true, false, "b", "c");
    chain.deliverAll();

    for (Node node : List.of(a, b, c)) {
      node.actions.clear();
      node.step(new ReplicaEvent.Commanded(new SettledCommand(CHUNK, 3, 4)));

      assertThat(node.all(ReplicaAction.ReportReplica.class))
          .extracting(action -> action.report().seal().orElseThrow().serial())
          .containsExactly(4L);
    }
  }

  /** A replica that ends with a seal counts as certain after a power cut. */
  @Test
  void earlierReopeningIsFsyncedByAReplicaThatCatchesUp() {
    c.diskRuns = false;
    chain.recover("a", 3, false, true, "c");
    chain.deliverAll();
    c.runDisk();
    chain.deliverAll();

    assertThat(c.disk)
        .contains(new ReplicaAction.Append(c.disk.element().id(), a.journal.get(2), true));
    assertThat(a.journal.get(2).reopens()).isTrue();
  }

  @Test
  void resultsOfSessionsThatEndedLongAgoAreDroppedByTheNextPrimary() {
    a.step(new ReplicaEvent.SessionsDead(6, List.of(), true));
    assertThat(a.core.snapshot().rows()).hasSize(1);

    chain.grantTo(2, 3, "a", "b");
    chain.pass(100 * MILLI);

    assertThat(a.core.snapshot().rows()).isEmpty();
    assertThat(b.core.snapshot()).isEqualTo(a.core.snapshot());
  }

  private boolean servesSeal(Node node) {
    node.actions.clear();
    node.step(
        new ReplicaEvent.ReadArrived(
            1_000, new ReadRequest(CHUNK, 1, Optional.of(seal), 0, 5, ReadMode.DEFAULT)));
    return !node.all(ReplicaAction.ServeRead.class).isEmpty();
  }

  private Node restartWithNothingCommitted(Node node) {
    ReplicaImage image =
        new ReplicaImage(
            SPEC,
            node.self,
            2,
            false,
            Certainty.CERTAIN,
            ReplicaImage.emptySnapshot(),
            0,
            List.copyOf(node.journal));
    Node restarted = chain.add(node.self.server().name(), image, false);
    restarted.tick();
    return restarted;
  }
}
