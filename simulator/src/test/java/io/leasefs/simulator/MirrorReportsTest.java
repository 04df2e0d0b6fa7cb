package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.simulator.world.ChunkNode;
import java.time.Duration;
import java.util.List;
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
    var layout = script.await(drUser.newClusterFiles().layout(file, 0));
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

  @Test
  void lossIsReportedBeforeAllLostFilesHaveBeenListed() {
    for (int i = 0; i < 200; i++) {
      put(mainUser, "more" + i);
    }
    Program service = new Program(OPTIONS.withInterval(Duration.ofMinutes(15)));
    var _ = service.run();
    service.await(1, MirrorEvent.RoundCompleted.class);
    script
        .dr
        .world
        .network()
        .slow(service.process.host(), script.dr.world.masters().first(), SECOND);

    loseDisks(script.dr);

    assertThat(List.of(error(mainUser), error(drUser))).allMatch(text -> text.contains("(first"));
  }

  @Test
  void formerSourceIsNotOkWhileTheMirrorStillWaitsForItsSnapshot() {
    Program service = service(OPTIONS);
    var log = script.await(mainUser.create(DATA.child("log")));
    script.await(log.append(content("log")));
    script.main.world.chunkServers().nodes().forEach(script.main.world.disks()::wipe);
    script.main.pass(3 * SECOND);

    promote();
    script.main.pass(3 * SECOND);

    assertThat(service.told(MirrorEvent.Retrying.class)).as("it still waits").isEmpty();
    assertThat(error(mainUser)).contains("taken over");
    service.await(1, MirrorEvent.Retrying.class);
    assertThat(service.told(MirrorEvent.Retrying.class).getFirst().failure())
        .hasMessageContaining("taken over");
  }

  private long lastRoundOfStandby() {
    return script
        .dr
        .world
        .state()
        .read(view -> view.mirrors().find(DATA).orElseThrow().lastRound().orElseThrow().number());
  }
}
