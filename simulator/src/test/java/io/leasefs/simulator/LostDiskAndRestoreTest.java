package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.runtime.Violation;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A chunkserver's disk is rolled back or wiped, and the master is restored before it returns. */
class LostDiskAndRestoreTest {
  private final Script script = new Script(1, 3);
  private final SimulatedWorld world = script.world;
  private final ChunkNode node = world.chunkServers().nodes().getFirst();

  @AfterEach
  void close() {
    script.close();
  }

  @Test
  void imageOfTheLastRunInTheBackupIsAccepted() {
    MasterBackup backup = backup();
    SimulatedDisk.Image image = imageAndRestart();
    world.disks().putBack(node, image);

    restoreAndStartServer(backup);

    assertThat(entry().session()).isPresent();
  }

  @Test
  void imageOfAnEarlierRunIsStillRefusedAndChecked() {
    SimulatedDisk.Image image = imageAndRestart();
    MasterBackup backup = backup();
    world.disks().putBack(node, image);

    restoreAndStartServer(backup);

    assertThat(entry().session()).isEmpty();
    world.checks().sessions.renewalArrives(node.id(), 0);
    assertThat(script.loop.violation())
        .isEqualTo(new Violation("I3", node.id() + " has a session on an old image of its disk"));
  }

  @Test
  void incarnationMayDecreaseIfTheDiskAndTheLogAreBothLost() {
    MasterBackup backup = backup();
    for (int i = 0; i < 5; i++) {
      var _ = imageAndRestart();
    }
    long last = entry().incarnation();
    world.disks().wipe(node);

    restoreAndStartServer(backup);

    assertThat(entry().session()).isPresent();
    assertThat(entry().incarnation()).isLessThan(last);
  }

  private MasterBackup backup() {
    return new MasterBackup(world.state(), world.checks().newestTerm(), script.loop.steps());
  }

  /** Kills the server, copies its disk, and waits until its next run has registered. */
  private SimulatedDisk.Image imageAndRestart() {
    script.pass(SECOND);
    long before = entry().incarnation();
    world.kill(node.host());
    SimulatedDisk.Image image = node.disk().image();
    script.restart(node);
    script.until(10 * SECOND, "the server registers", () -> entry().incarnation() > before);
    script.pass(SECOND);
    return image;
  }

  private void restoreAndStartServer(MasterBackup backup) {
    world.masters().restore(backup);
    script.pass(2 * world.terms().grantorValidityNanos());
    var client = new ClientStack(world, script.clientHost(1).begin());
    var raised = client.router.askAdmin("raise the generation", 0, AdminApi::raiseGeneration);
    script.until(20 * SECOND, "the generation is raised", raised::isDone);
    assertThat(raised).isCompleted();
    script.restart(node);
    script.pass(10 * SECOND);
  }

  private ServerEntry entry() {
    return world.state().read(view -> view.server(node.id())).orElseThrow();
  }
}
