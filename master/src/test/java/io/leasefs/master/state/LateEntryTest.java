package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A proposal can reach the log in a later term, after another attempt of its request was refused.
 */
class LateEntryTest {
  @ParameterizedTest
  @CsvSource({"true, 4, true", "true, 13, false", "false, 13, true"})
  void requestAppliesOnlyInItsOwnTermUnlessAnOlderReleaseLoggedIt(
      boolean onlyInTerm, long entryTerm, boolean applied) {
    MetadataState state = new MetadataState();
    FilePath path = new FilePath("/late");
    var call =
        new Operation.ClientCall(
            new RequestId(new ClientId(1, 1), 1, 1, 0),
            1_000,
            4,
            Optional.empty(),
            onlyInTerm,
            false);

    assertThat(
            state
                .apply(
                    1,
                    entryTerm,
                    new Operation.ChangePath(call, path, new PathChange.Mkdir(false, 0755), 0))
                .isApplied())
        .isEqualTo(applied);
    assertThat(state.exists(path)).isEqualTo(applied);
  }
}
