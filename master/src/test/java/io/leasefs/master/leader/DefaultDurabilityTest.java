package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Choices;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which durability a new file gets. */
class DefaultDurabilityTest {
  private static final FilePath DIRECTORY = new FilePath("/d");
  private static final FilePath FILE = DIRECTORY.child("f");

  private World world = World.at(FeatureLevel.NEWEST);

  @ParameterizedTest
  @EnumSource
  void fileThatChoosesNothingFollowsItsDirectory(Durability durability) {
    createBelow(durability, Durability.ON_CLOSE);

    assertThat(world.state.stat(DIRECTORY).fileDefaults().durability()).isEqualTo(durability);
    assertThat(world.state.stat(FILE).durability()).isEqualTo(durability);
  }

  @Test
  void fileMayChooseToBeOnlyReplicated() {
    createBelow(Durability.SYNCED, Durability.REPLICATED);

    assertThat(world.state.stat(FILE).durability()).isEqualTo(Durability.REPLICATED);
  }

  /** A master of the previous release ignores both flags, and must reach the same state. */
  @Test
  void nothingNewIsStoredBeforeTheUpgradeIsFinalized() {
    world = World.at(new FeatureLevel(4));

    createBelow(Durability.REPLICATED, Durability.ON_CLOSE);

    assertThat(world.state.stat(DIRECTORY).fileDefaults()).isEqualTo(FileDefaults.NONE);
    assertThat(world.state.stat(FILE).durability()).isEqualTo(Durability.REPLICATED);
  }

  private void createBelow(Durability ofDirectory, Durability ofFile) {
    world.get(world.client.mkdir(world.request(), DIRECTORY, true, 0755));
    var defaults = new PathChange.SetFileDefaults(FileDefaults.NONE.withDurability(ofDirectory));
    var file =
        new SmallFiles.Create(FILE, false, 0, 0, ofFile, 0644)
            .withChoices(Optional.of(Choices.of(0, 0, ofFile)));
    var batch = new SmallFiles.Batch(List.of(defaults.at(DIRECTORY), file), List.of(), false);
    world.get(world.client.writeFiles(world.request(), batch));
  }
}
