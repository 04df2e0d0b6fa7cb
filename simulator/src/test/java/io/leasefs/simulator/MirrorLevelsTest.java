package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.mirror.MirrorEvent;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** A mirror of which one cluster has the feature level of the first release with mirrors. */
class MirrorLevelsTest {
  private static final FeatureLevel OLD = new FeatureLevel(3);

  abstract static class EitherSide extends MirrorFixture {
    EitherSide(FeatureLevel source, FeatureLevel standby) {
      super(TwoSiteScript.of(3, source, standby));
    }

    @Test
    void clonesAreSentWholeUntilTheUpgradeIsFinalized() {
      round();
      clone(mainUser, "first", "second");
      assertThat(round()).isEqualTo(FILE_BYTES);

      finalizeUpgrade();
      clone(mainUser, "first", "third");
      assertThat(round()).isZero();
      assertSidesAreEqual();
    }

    @Test
    void lostCopyIsSentAgainBeforeASwitch() {
      round();
      loseDisks(script.dr);

      Program command = new Program(OPTIONS);
      script.await(command.mirror.switchOver(command.main, command.dr));

      assertHolds(drUser, "first");
      assertSidesAreEqual();
    }

    @Test
    void sourceIsRepairedFromItsStandby() {
      round();
      loseDisks(script.main);

      Program command = new Program(OPTIONS);
      script.await(command.mirror.repair(command.main, command.dr, false));

      assertHolds(mainUser, "first");
      round();
      assertSidesAreEqual();
    }

    void loseAFileAtTheSource() {
      round();
      put(mainUser, "lost");
      loseDisks(script.main);
      put(mainUser, "other");
    }

    void finalizeUpgrade() {
      script.await(mainUser.stack.router.askAdmin("finalize", 0, AdminApi::finalizeUpgrade));
      script.await(drUser.stack.router.askAdmin("finalize", 0, AdminApi::finalizeUpgrade));
    }
  }

  @Nested
  class OldSource extends EitherSide {
    OldSource() {
      super(OLD, FeatureLevel.NEWEST);
    }

    @Test
    void standbyLogsAGapAndFailsBackWithoutTheFile() {
      loseAFileAtTheSource();
      assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("(lost)");

      promote();
      round();

      assertHolds(mainUser, "first", "other");
    }

    @Test
    void leaseWithoutARoundStaysUntilTheUpgradeIsFinalized() {
      expireALeaseWithoutARound();
      var withdraw = new MirrorStep.Restrict(0, List.of());
      Program command = new Program(OPTIONS.withMaxLag(Duration.ZERO));
      assertThat(script.failureOf(command.once()).code()).isEqualTo(ErrorCode.QUOTA_EXCEEDED);
      assertThat(command.told(MirrorEvent.Notice.class))
          .anyMatch(notice -> notice.text().contains("upgrade finalize"));
      var mirrors = new RoutedMirrors(mainUser.stack.router);
      assertThat(script.failureOf(mirrors.step(status(mainUser).state(), withdraw)))
          .hasMessageContaining("level");
      assertReadOnly(mainUser);

      finalizeUpgrade();

      assertThat(script.failureOf(new Program(OPTIONS).once()).code())
          .isEqualTo(ErrorCode.QUOTA_EXCEEDED);
      delete(mainUser, "first");
    }
  }

  @Nested
  class OldStandby extends EitherSide {
    OldStandby() {
      super(FeatureLevel.NEWEST, OLD);
    }

    @Test
    void unreadableFileFailsTheRoundUntilTheUpgradeIsFinalized() {
      loseAFileAtTheSource();
      assertThat(script.failureOf(new Program(OPTIONS).once()))
          .hasMessageContaining("cannot read lost");
      assertThat(status(drUser).state().lastRound().orElseThrow().number()).isOne();

      finalizeUpgrade();

      assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("(lost)");
      assertHolds(drUser, "first", "other");
    }
  }
}
