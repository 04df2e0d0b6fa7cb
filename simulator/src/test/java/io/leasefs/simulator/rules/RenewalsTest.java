package io.leasefs.simulator.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RenewalsTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(13);
  private final Renewals renewals = new Renewals();

  @Test
  void aQueuedRenewalIsNotJudgedByOneThatArrivesLater() {
    renewals.arrived(100, Optional.of(Set.of(CHUNK)));
    renewals.arrived(200, Optional.of(Set.of(CHUNK)));
    assertThat(renewals.applied(100)).contains(Set.of(CHUNK));
    renewals.arrived(300, Optional.of(Set.of()));

    assertThat(renewals.applied(200)).contains(Set.of(CHUNK));
    assertThat(renewals.applied(300)).contains(Set.of());
  }

  @Test
  void aGrantCountsOnlyForEarlierRenewals() {
    renewals.arrived(100, Optional.of(Set.of()));
    renewals.granted(CHUNK);
    renewals.arrived(200, Optional.of(Set.of()));

    assertThat(renewals.applied(100)).contains(Set.of(CHUNK));
    assertThat(renewals.applied(200)).contains(Set.of());
  }
}
