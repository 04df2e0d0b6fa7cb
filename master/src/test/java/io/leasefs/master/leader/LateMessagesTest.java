package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.leader.World.Copy;
import io.leasefs.master.leader.World.FakeServer;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * What a chunkserver said comes late, and hides nothing that it has told since. As real ones do,
 * the servers here tell only once of what they have: what is lost to the master stays lost.
 */
class LateMessagesTest {
  private final World world = World.with("cs1", "cs2", "cs3");
  private final FakeServer server = world.server("cs2");

  /**
   * The server hears no answer and asks again; both requests are logged, with its full report
   * between them (simulator, seed 3724).
   */
  @Test
  void registrationThatIsLoggedTwiceForgetsNothingThatWasReportedInBetween() {
    ChunkHandle chunk = world.closed("/f");
    server.reportsSeldom = true;
    server.kill();
    world.log.loseQuorum();
    server.start();
    var _ = world.loop.register(server.registration());
    world.settle();

    world.log.commitNext();
    world.settle();
    assertThat(known()).as("after the full report").containsExactly(chunk);

    world.log.regainQuorum();
    world.settle();
    assertThat(known()).as("after the second entry").containsExactly(chunk);
  }

  @Test
  void listOfLeasesFromAnEarlierTermDoesNotEndALeaseThatItLacks() {
    world.pass(SECOND);
    for (FakeServer each : world.servers.values()) {
      each.sendsLate = true;
      each.sendInFull();
      each.freeze(); // a later heartbeat would show that the list is old
    }
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    var lease = world.chunk(chunk).lease().orElseThrow();

    world.log.lead();
    world.settle();
    world.servers.values().forEach(each -> each.late.run());
    world.settle();

    assertThat(world.chunk(chunk).lease()).contains(lease);
  }

  /**
   * A full report is long on its way to a master that leads only when it comes. The leader until
   * then was another: it alone was told of the damage (simulator, seed 5292).
   */
  @Test
  void fullReportFromBeforeThisReignIsNotTakenForAllThatThereIs() {
    ChunkHandle chunk = world.closed("/f");
    Copy damaged = server.copy(chunk);
    server.sendsLate = true;
    server.sendInFull(); // it is sound
    damaged.state = ReplicaState.DAMAGED;
    server.reportsSeldom = true;

    world.log.lead();
    server.late.run();
    world.pass(10 * SECOND);

    assertThat(server.copy(chunk)).as("the copy, made anew").isNotSameAs(damaged);
  }

  /** The copies of the server that the master knows of. */
  private List<ChunkHandle> known() {
    return world.get(
        world.loop.ask(leader -> leader.replicas.at(server.id, new ChunkHandle(0), 100)));
  }
}
