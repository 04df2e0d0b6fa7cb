package io.leasefs.master.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.IdentityApi.Revocation;
import io.leasefs.common.api.IdentityApi.RevocationList;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.MetadataState;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RevocationsTest {
  private final MetadataState state = new MetadataState();
  private Collection<String> refused = List.of();
  private final Revocations revocations = new Revocations(names -> refused = names);

  @Test
  void chunkserverCannotRevokeAnybodyUnlessEntriesAreLost() {
    offer(99, "admin");

    assertThat(refused).isEmpty();
    assertThat(revocations.unlogged(state)).isEmpty();
  }

  @Test
  void offersAreRefusedAtOnceAndLoggedAfterTheRestore() {
    apply(new Operation.SetRevoked("ann", true, 1));
    apply(new Operation.MarkRestored());
    offer(90, "ann", "bob", "master1");
    offer(80, "carol");
    assertThat(refused).containsExactlyInAnyOrder("ann", "bob", "carol");

    apply(new Operation.RaiseGeneration(1, 1_000));
    assertThat(refused).containsExactlyInAnyOrder("ann", "bob", "carol");
    revocations.unlogged(state).forEach(this::apply);
    assertThat(state.identities().revoked(0).names()).containsExactly("ann", "bob", "carol");

    apply(new Operation.SetRevoked("bob", false, 2));
    offer(90, "bob");
    assertThat(refused).containsExactlyInAnyOrder("ann", "carol");
    assertThat(revocations.unlogged(state)).isEmpty();
  }

  @Test
  void lateOfferWithoutNewNamesStillGivesTheListANewerVersion() {
    apply(new Operation.MarkRestored());
    apply(new Operation.RaiseGeneration(1, 1_000));

    offer(90);
    revocations.unlogged(state).forEach(this::apply);

    assertThat(state.identities().version()).isGreaterThan(90);
    assertThat(refused).isEmpty();
  }

  private void offer(long version, String... names) {
    var held =
        new RevocationList(version, Stream.of(names).map(name -> new Revocation(name, 1)).toList());
    revocations.offer(state, held, Set.of("master1"), /* readOnly= */ false);
  }

  private void apply(Operation operation) {
    var _ = state.apply(state.lastApplied() + 1, 1, operation).valueOrThrow();
    revocations.applied(state, state.effects());
  }
}
