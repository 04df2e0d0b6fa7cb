package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerId;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class FormerMastersTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

  @Test
  void aRestoreNeedsAClockThatAPeerConfirms() {
    var peers = List.of(PeerStatus.starting(new ServerId("a"), PeerStatus.Phase.LOST, false));
    long theirs = peers.getFirst().wallMillis();
    assertThat(GroupRestore.isClockPlausible(theirs + 5_000, peers)).isTrue();
    assertThat(GroupRestore.isClockPlausible(theirs + 61_000, peers)).isFalse();
    assertThat(GroupRestore.isClockPlausible(theirs - 61_000, peers)).isFalse();
    assertThat(GroupRestore.isClockPlausible(theirs, List.of())).isTrue();
  }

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
