package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class FormerMastersTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

  @Test
  void aSecondRestoreFromAnOlderBackupSupersedesTheFirst() {
    long first = FormerMasters.termAfterRestore(70, NOW);
    long second = FormerMasters.termAfterRestore(3, NOW.plusSeconds(15));
    assertThat(FormerMasters.isBeforeRestore(first + 1000, second)).isTrue();
  }

  @Test
  void aWrongClockNeitherHidesARestoreNorExhaustsTheTerms() {
    long first = FormerMasters.termAfterRestore(3, Instant.MAX);
    long second = FormerMasters.termAfterRestore(first, Instant.EPOCH);
    assertThat(FormerMasters.isBeforeRestore(first, second)).isTrue();
    assertThat(second).isLessThan(1L << 48);
  }
}
