package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** When the leader accepts file defaults, and how it applies them for older clients. */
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
  void theClustersDefaultsThatAnOlderClientFillsInAreNoChoice() {
    world.get(set());
    MasterApi.Greeting cluster = world.get(world.client.greet(world.clientId));
    var filledIn =
        new FileDefaults(cluster.replication(), cluster.chunkBytes(), Durability.REPLICATED);
    world.get(write(file("mount", FileDefaults.NONE)));
    world.get(write(file("hadoop", filledIn).asExclusive(false)));
    world.get(
        write(
            new SmallFiles.Put(
                file("empty", filledIn), Optional.empty(), false, Optional.empty())));
    world.get(write(file("chosen", FileDefaults.NONE.withReplication(cluster.replication()))));
    world.get(write(file("copy", filledIn)));

    assertThat(List.of(settings("mount"), settings("hadoop"), settings("empty")))
        .containsOnly(DEFAULTS);
    assertThat(settings("chosen")).isEqualTo(DEFAULTS.withReplication(cluster.replication()));
    assertThat(settings("copy")).isEqualTo(filledIn);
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
