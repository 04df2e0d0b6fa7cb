package io.leasefs.client.meta;

import static io.leasefs.client.meta.LentNames.HELD_NANOS;
import static io.leasefs.client.meta.LentNames.LOAN_NANOS;
import static io.leasefs.client.meta.LentNames.PAUSE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FilePath;
import org.junit.jupiter.api.Test;

class LentNamesTest {
  private static final FilePath PATH = new FilePath("/d/name");

  private final LentNames names = new LentNames(0);

  @Test
  void onlyANameInFrequentUseIsLent() {
    assertThat(names.lend(PATH, 0, HELD_NANOS)).isZero();
    assertThat(useOften(PATH, 0)).isEqualTo(LOAN_NANOS);
    names.leaseEnded(PATH);
    assertThat(names.lend(PATH, 0, HELD_NANOS)).isZero();
  }

  @Test
  void aLoanAndItsMarginEndWithinTheLease() {
    assertThat(useOften(PATH, 0)).isPositive();
    assertThat(names.lend(PATH, 0, HELD_NANOS - 1)).isZero();
  }

  @Test
  void eitherLeaseProtectsALoan() {
    assertThat(useOften(PATH, 0)).isPositive();
    assertThat(names.waitNanos(PATH::equals, 0)).isZero();
    assertThat(names.waitNanos(PATH.parent()::equals, 0)).isZero();
    assertThat(useOften(PATH, 0)).isPositive();
  }

  @Test
  void givingUpBothLeasesWaitsForTheLastLoanAndPausesLending() {
    assertThat(useOften(PATH, 0)).isPositive();
    assertThat(useOften(new FilePath("/other"), 1)).isPositive();
    assertThat(useOften(PATH, 7)).isPositive();
    assertThat(names.waitNanos(path -> false, 7)).isEqualTo(HELD_NANOS);
    assertThat(names.waitNanos(path -> false, 7 + HELD_NANOS)).isZero();
    assertThat(useOften(PATH, 6 + PAUSE_NANOS)).isZero();
    assertThat(useOften(PATH, 7 + PAUSE_NANOS)).isPositive();
  }

  @Test
  void loansAreBounded() {
    for (int i = 0; i < LentNames.MAX_LOANS; i++) {
      assertThat(useOften(PATH.child("n" + i), 0)).isPositive();
    }
    assertThat(useOften(PATH, 0)).isZero();
    assertThat(useOften(PATH, HELD_NANOS)).isPositive();
  }

  private long useOften(FilePath path, long now) {
    long loan = 0;
    for (int i = 0; i < LentNames.MIN_LOOKUPS; i++) {
      loan = names.lend(path, now, HELD_NANOS);
    }
    return loan;
  }
}
