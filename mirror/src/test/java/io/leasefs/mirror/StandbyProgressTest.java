package io.leasefs.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.mirror.StandbyProgress.Stage;
import io.leasefs.mirror.tree.TreeTransfer.Phase;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StandbyProgressTest {
  @Test
  void loggedProgressIsReadBack() {
    var progress = new StandbyProgress(Stage.COPYING, Phase.FIRST, "round-2", 17);

    assertThat(read(progress.pinning("kept"))).isEqualTo(progress);
  }

  @Test
  void roundThatAnEarlierReleaseBeganKeepsItsPhase() {
    assertThat(read(new Progress("COPYING BUILD round-2 17", List.of())))
        .isEqualTo(new StandbyProgress(Stage.COPYING, Phase.BUILD, "round-2", 17));
  }

  @Test
  void standbyWithoutProgressIsIdleOnlyIfItHasARound() {
    assertThat(read(Progress.NONE).stage()).isEqualTo(Stage.IDLE);
    assertThat(StandbyProgress.of(States.beforeFirstRound(Role.STANDBY)).stage())
        .isEqualTo(Stage.DIVERGED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"MERGING BUILD round-2 17", "COPYING BUILD", "COPYING BUILD round-2 x"})
  void unknownProgressIsRefused(String value) {
    assertThatThrownBy(() -> read(new Progress(value, List.of())))
        .hasMessage("/data: this release cannot continue from the progress '" + value + "'");
  }

  private static StandbyProgress read(Progress progress) {
    return StandbyProgress.of(States.afterRound(Role.STANDBY, "round-1", progress, List.of()));
  }
}
