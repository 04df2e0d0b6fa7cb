package io.leasefs.client.delegation;

import static io.leasefs.client.delegation.NameLoans.LOAN_NANOS;
import static io.leasefs.client.delegation.NameLoans.MARGIN_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NameLoansTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long GRANTED = -5 * SECOND;
  private static final long HELD = LOAN_NANOS + MARGIN_NANOS;

  private final NameLoans loans = new NameLoans(GRANTED);

  @Test
  void aYoungDelegationLendsNothingAndCanBeReturnedAtOnce() {
    assertThat(loans.lend(GRANTED + HELD - 1, SECOND)).isZero();
    assertThat(loans.remainingNanos(GRANTED + HELD - 1)).isZero();
  }

  @Test
  void aLoanAndItsMarginEndWithinTheLease() {
    assertThat(loans.lend(0, HELD - 1)).isZero();
    assertThat(loans.lend(0, HELD)).isEqualTo(LOAN_NANOS);
  }

  @Test
  void theDelegationIsKeptUntilTheLastLoanAndItsMarginAreOver() {
    assertThat(loans.lend(0, SECOND)).isPositive();
    assertThat(loans.lend(7, SECOND)).isPositive();
    assertThat(loans.remainingNanos(HELD)).isEqualTo(7);
    assertThat(loans.remainingNanos(HELD + 7)).isZero();
  }
}
