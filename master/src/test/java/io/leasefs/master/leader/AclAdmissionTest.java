package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** When the leader accepts an ACL, and to whom it delegates what has one. */
class AclAdmissionTest {
  private static final FilePath INNER = new FilePath("/d/inner");
  private static final PathChange SHARE =
      new PathChange.SetAcl(Acl.parse("u::rwx,u:bob:rx,g::-,o::-,d:u:bob:rx"));

  private final World world = withDirectory();

  @Test
  void anOlderHolderLeavesWhatHasAnAclToTheMaster() {
    world.get(change(SHARE));
    DelegationHolder older = new DelegationHolder(world, 11);
    assertThat(older.obtains("/d/inner")).isFalse();
    assertThat(older.holding("/d").lookUp("/d/inner").leased()).isFalse();
    older.close();

    assertThat(new DelegationHolder(world, 12, true).holding("/d").lookUp("/d/inner").leased())
        .isTrue();
  }

  @Test
  void aFullHeapAllowsOnlyRemoval() {
    var chmod = new PathChange.SetAttributes(Optional.empty(), Optional.of(0700), Optional.empty());
    world.get(change(SHARE));
    world.heapNearlyFull = true;
    assertThat(world.outcomes(SHARE.at(INNER), chmod.at(INNER)))
        .containsExactly("HEAP_FULL", "HEAP_FULL");

    assertThat(world.outcomes(new PathChange.SetAcl(Acl.NONE).at(INNER))).containsExactly("OK");
    assertThat(world.outcomes(chmod.at(INNER))).containsExactly("OK");
    assertThat(world.state.stat(INNER).acl()).isEqualTo(Acl.NONE);
  }

  private static World withDirectory() {
    World world = World.with();
    world.get(world.client.mkdir(world.request(), INNER, true, 0755));
    return world;
  }

  private CompletableFuture<?> change(PathChange change) {
    var batch = new SmallFiles.Batch(List.of(change.at(INNER)), List.of(), false);
    return world.client.writeFiles(world.request(), batch);
  }
}
