package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.simulator.world.ChunkNode;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A leader must not take an outdated report for the present state of the mirror. */
class MirrorReportsTest extends MirrorFixture {
  @Test
  void reportThatHasWaitedForALeaderNamesALossOfThatTime() {
    Program service = new Program(OPTIONS.withInterval(Duration.ofSeconds(90)));
    var _ = service.run();
    service.await(1, MirrorEvent.RoundCompleted.class);
    script.main.pass(3 * SECOND);
    FilePath file = DATA.child("first");
    var layout = script.await(drUser.stack.newClusterFiles().layout(file, 0));
    script.main.world.kill(script.main.world.masters().first());
    script.main.pass(2 * SECOND);

    for (ChunkNode node : script.dr.world.chunkServers().nodes()) {
      script.dr.world.disks().corrupt(node, layout.chunks().getFirst().handle(), false);
    }
    var _ = drUser.read(file);
    script.main.pass(5 * SECOND);
    assertThat(error(drUser)).contains("(first)");
    script.main.restartMaster();

    for (int i = 0; i < 100 && status(mainUser).report().isEmpty(); i++) {
      script.main.pass(SECOND / 10);
    }
    assertThat(error(mainUser)).contains("(first)");
  }

  @Test
  void bothSitesKnowOfTheGapsOfARoundBeforeItIsLogged() {
    round();
    put(mainUser, "lost");
    loseDisks(script.main);
    Program service = new Program(OPTIONS);
    var _ = service.run();

    script.main.until(120 * SECOND, "the second round", () -> lastRoundOfStandby() == 2);
    service.kill();

    assertThat(error(mainUser)).contains("(lost)");
    assertThat(error(drUser)).contains("(lost)");
  }

  private long lastRoundOfStandby() {
    return script
        .dr
        .world
        .state()
        .read(view -> view.mirrors().find(DATA).orElseThrow().lastRound().orElseThrow().number());
  }
}
