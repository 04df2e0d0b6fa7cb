package io.leasefs.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.tree.TreeTransfer.Base;
import io.leasefs.mirror.tree.TreeTransfer.Job;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JobPlannerTest {
  private State source = sourceWithGaps();
  private State standby = standbyWithGaps();
  private UnreadableFiles unreadableAtSource = UnreadableFiles.NONE;
  private List<String> lostAtStandby = List.of();

  @Test
  void firstRoundHasNothingToStartFrom() {
    source = States.beforeFirstRound(Role.SOURCE);
    standby = States.beforeFirstRound(Role.STANDBY);

    assertThat(plan().from()).isEmpty();
    assertThat(plan().base()).isEmpty();
  }

  @Test
  void laterRoundSendsOnlyTheDifferences() {
    assertThat(plan().from()).contains("sent");
    assertThat(plan().again()).isEmpty();
    assertThat(plan().base()).contains(new Base("sent", "received", Set.of()));
  }

  @Test
  void skippedAndLostFilesAreSentAgainAndNotCloned() {
    standby = standbyWithGaps("skipped");
    lostAtStandby = List.of("lost");

    assertThat(plan().again()).containsExactly("lost", "skipped");
    assertThat(plan().base().orElseThrow().unusable()).containsOnly("lost", "skipped");
  }

  @Test
  void fileThatNeitherSideCanReadIsSentAgainOnlyIfItIsAGap() {
    standby = standbyWithGaps("gap");
    lostAtStandby = List.of("gap", "lost", "waiting");
    unreadableAtSource = new UnreadableFiles(List.of("gap", "lost"), List.of("waiting"));

    assertThat(plan().again()).containsExactly("gap");
  }

  @Test
  void onlyOneRoundWaitsForAChunkserver() {
    unreadableAtSource = new UnreadableFiles(List.of("lost"), List.of("waiting"));
    assertThat(plan().unreadable()).containsOnly("lost");

    standby = standbyWithGaps("waiting", "readable");
    assertThat(plan().unreadable()).containsOnly("lost", "waiting");
  }

  @Test
  void sourceThatWasPromotedWithGapsComparesEveryFile() {
    source = sourceWithGaps("gap");

    assertThat(plan().from()).isEmpty();
    assertThat(plan().base().orElseThrow().unusable()).containsOnly("gap");
  }

  @Test
  void skippedEntryWithTheReservedNameMakesItCompareEveryFile() {
    standby = standbyWithGaps("directory/.snapshot");

    assertThat(plan().from()).isEmpty();
  }

  @Test
  void filesOfAnAbandonedRoundAreReused() {
    standby =
        States.afterRound(Role.STANDBY, "received", new Progress("", List.of("left")), List.of());

    assertThat(plan().earlier()).contains("left");
  }

  private Job plan() {
    return new JobPlanner(source, standby, unreadableAtSource, lostAtStandby)
        .plan(States.DATA, "next", new FilePath("/copy"));
  }

  private static State sourceWithGaps(String... gaps) {
    return States.afterRound(Role.SOURCE, "sent", Progress.NONE, List.of(gaps));
  }

  private static State standbyWithGaps(String... gaps) {
    return States.afterRound(Role.STANDBY, "received", Progress.NONE, List.of(gaps));
  }
}
