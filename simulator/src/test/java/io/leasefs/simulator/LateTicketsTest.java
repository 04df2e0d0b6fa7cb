package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.workload.ScriptedMount;
import io.leasefs.simulator.world.SimulatedMasters;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A source's new leader lacks a ticket from the last round. The site lease lasts 60 s. */
class LateTicketsTest {
  private static final FilePath DATA = FilePath.parse("/data");
  private static final MirrorOptions OPTIONS =
      MirrorOptions.DEFAULT.withInterval(Duration.ofSeconds(20)).withMaxLag(Duration.ofSeconds(60));

  @AutoClose private final TwoSiteScript script = TwoSiteScript.withThreeMasters(1);
  private final SimulatedWorld world = script.main.world;
  private final SimulatedMasters masters = world.masters();
  private final PlainClient user = script.client(script.main);
  private final ScriptedMount mount = new ScriptedMount(world, script.main.clientHost(1).begin());
  private final FileStatus directory = script.await(mount.mkdir(DATA));
  private Host mirrorHost;
  private int rounds;

  @BeforeEach
  void grantTheLease() {
    startMirror();
    awaitRounds(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void masterThatMissedRoundsGetsTheRestOfTheLeaseOnce(int missed) {
    Host follower =
        masters.hosts().stream().filter(one -> !one.equals(masters.leader())).toList().getFirst();
    world.network().cut(mirrorHost, follower);
    awaitRounds(missed);
    script.sites.cutOff(script.dr.world);
    script.main.pass(10 * SECOND);
    world.network().heal(mirrorHost, follower);
    script.main.pass(5 * SECOND);
    long granted = leaseOrdinal();

    masters.group().elect(follower);
    script.main.pass(35 * SECOND);
    assertThat(masters.leader()).isEqualTo(follower);
    script.await(user.mkdirs(DATA.child("within the lease")));
    assertThat(leaseOrdinal()).isEqualTo(granted);

    script.main.pass(8 * SECOND);
    assertThat(script.failureOf(user.mkdirs(DATA.child("late"))).reason())
        .isEqualTo(ErrorReason.READ_ONLY_MIRROR);
  }

  @Test
  void delayedChangesSurviveARestartOfTheMasters() {
    restartMastersWithADelayedChange();

    script.await(user.read(DATA.child("delayed")));
    assertThat(mount.losses).isEmpty();
  }

  /** A restarted mirror has no late tickets to give, and its first round waits for the mount. */
  @Test
  void otherDirectoriesAreWritableWithinTheBoundOfI19IfNoTicketComes() {
    script.sites.kill(mirrorHost);
    restartMastersWithADelayedChange();
    startMirror();
    long healed = script.main.loop.now();

    script.await(user.put(FilePath.parse("/elsewhere"), ByteBuffer.allocate(1)));

    assertThat(script.main.loop.now() - healed)
        .isLessThan(world.terms().grantorValidityNanos() + 5 * SECOND);
    assertThat(mount.losses).isNotEmpty();
    awaitRounds(1);
    script.await(user.mkdirs(DATA.child("renewed")));
  }

  private void restartMastersWithADelayedChange() {
    for (int i = 0; i < 3; i++) {
      create("early" + i);
      script.main.pass(SECOND / 2);
    }
    assertThat(mount.delegated()).containsExactly(DATA);
    masters.hosts().forEach(world::kill);
    create("delayed");
    masters.hosts().forEach(masters::start);
  }

  private void create(String name) {
    script.await(mount.create(directory, name, 1).thenCompose(Descriptor::release));
  }

  private void startMirror() {
    SimulatedProcess process = script.sharedProcess();
    mirrorHost = process.host();
    var _ =
        new Mirror(OPTIONS, event -> rounds += event instanceof MirrorEvent.RoundCompleted ? 1 : 0)
            .run(site("main", script.main, process), site("dr", script.dr, process));
  }

  private Site site(String label, Script cluster, SimulatedProcess process) {
    return new Site(label, script.client(cluster, process).newClusterFiles(), DATA);
  }

  private void awaitRounds(int more) {
    int wanted = rounds + more;
    script.main.until(30 * SECOND * more, "the rounds", () -> rounds >= wanted);
  }

  private long leaseOrdinal() {
    return world.state().read(view -> view.mirrors().find(DATA)).orElseThrow().lease().ordinal();
  }
}
