package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.master.term.Heap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class VersionsInFullHeapTest {
  private static final FilePath BUCKET = FilePath.parse("/b");
  private static final FilePath KEY = BUCKET.child("k");

  private final World world = World.with("cs1", "cs2", "cs3");

  @Test
  void markersUseTheReserveAndThenOnlyDeletingAVersionByItsIdIsAccepted() {
    world.get(world.client.mkdir(world.request(), BUCKET, true, 0755));
    var enable =
        new PathChange.SetVersioning(
            Optional.of(Versioning.State.ENABLED), false, Optional.empty());
    world.get(send(enable.at(BUCKET)));
    world.closed(KEY.text());
    VersionId id = world.state.stat(KEY).versionId();
    world.heapNearlyFull = true;
    var mark = new PathChange.DeleteVersion(Optional.empty(), false);
    assertThat(world.outcomes(mark.at(BUCKET.child("marked")))).containsExactly("OK");
    world.heapReserve = Heap.Room.NONE;

    for (PathChange change :
        List.of(
            new PathChange.Delete(false, true, false),
            mark,
            new PathChange.Rename(BUCKET.child("other"), true))) {
      assertThat(world.outcomes(change.at(KEY))).as("%s", change).containsExactly("HEAP_FULL");
    }
    world.get(send(new PathChange.DeleteVersion(Optional.of(id), false).at(KEY)));
    var latest = KeyVersions.Query.find(KEY, Optional.empty());
    assertThat(world.get(world.client.listKeyVersions(latest)).versions()).isEmpty();
  }

  private CompletableFuture<?> send(SmallFiles.Change change) {
    return world.client.writeFiles(
        world.request(), new SmallFiles.Batch(List.of(change), List.of(), false));
  }
}
