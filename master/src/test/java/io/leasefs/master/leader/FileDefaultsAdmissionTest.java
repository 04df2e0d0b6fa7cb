package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** How the leader applies file defaults, and to whom it delegates a directory that has them. */
class FileDefaultsAdmissionTest {
  private static final FilePath INNER = new FilePath("/d/inner");
  private static final FileDefaults DEFAULTS = new FileDefaults(2, 3 << 20, Durability.SYNCED);

  private final World world = World.with();

  @Test
  void anOlderHolderLeavesTheDirectoryToTheMaster() {
    world.get(set());
    DelegationHolder older = new DelegationHolder(world, 11);
    assertThat(older.obtains("/d/inner")).isFalse();
    assertThat(older.holding("/d").lookUp("/d/inner").leased()).isFalse();
  }

  @Test
  void aRequestWithoutChoicesHasChosenTheValuesThatItGives() {
    world.get(set());
    var given = new FileDefaults(3, 1 << 20, Durability.REPLICATED);
    world.get(write(file("none", FileDefaults.NONE)));
    world.get(write(file("some", FileDefaults.NONE.withReplication(3))));
    world.get(write(file("all", given)));

    assertThat(settings("none")).isEqualTo(DEFAULTS);
    assertThat(settings("some")).isEqualTo(DEFAULTS.withReplication(3));
    assertThat(settings("all")).isEqualTo(given);
  }

  private CompletableFuture<?> set() {
    world.get(world.client.mkdir(world.request(), INNER, true, 0755));
    return write(new PathChange.SetFileDefaults(DEFAULTS).at(INNER));
  }

  private CompletableFuture<?> write(SmallFiles.Change change) {
    return world.client.writeFiles(
        world.request(), new SmallFiles.Batch(List.of(change), List.of(), false));
  }

  private static SmallFiles.Create file(String name, FileDefaults as) {
    return new SmallFiles.Create(
        INNER.child(name), false, as.replication(), as.chunkBytes(), as.durability(), 0644);
  }

  private FileDefaults settings(String name) {
    FileStatus file = world.state.stat(INNER.child(name));
    return new FileDefaults(file.replication(), file.chunkBytes(), file.durability());
  }
}
