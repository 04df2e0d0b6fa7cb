package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.mirror.MeteredMirror;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What the simulator counts as bytes that the standby already has. */
class MirrorTrafficRulesTest extends MirrorFixture {
  /** Equal checksums do not prove equal content, so the mirror must send the new chunk. */
  @Test
  void oldCopyThatLooksLikeTheNewVersionHasNotArrived() {
    var mirror = new MeteredMirror(script.main.loop, script.sites, DATA);
    FilePath file = DATA.child("first");
    var setTime = new PathChange.SetAttributes(Optional.empty(), Optional.empty(), Optional.of(1L));
    script.await(mainUser.change(file, setTime));
    script.await(mirror.runOnce(OPTIONS));
    put(mainUser, "first");
    script.await(mainUser.change(file, setTime));

    script
        .dr
        .world
        .chunkServers()
        .nodes()
        .forEach(node -> script.dr.cut(mirror.host(), node.host()));
    var blocked = mirror.runOnce(OPTIONS);
    script.main.pass(3 * SECOND);
    assertThat(blocked).isNotDone();
    var resumed = mirror.runOnce(OPTIONS);
    script.dr.heal();
    script.await(resumed);

    mirror.check();
    assertThat(script.main.loop.violation()).isNull();
  }
}
