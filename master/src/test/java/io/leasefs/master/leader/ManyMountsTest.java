package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.term.CacheLimits;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Thousands of cache sessions at one master. */
class ManyMountsTest {
  private final World world = World.with();

  @Test
  void thousandsOfSessionsExpireInSmallEntriesAndReleaseAChange() {
    world.checksInvariant = false;
    FilePath path = new FilePath("/new");
    for (int i = 0; i < 5_000; i++) {
      assertThat(world.get(world.client.cacheLookup(open(i), path, 0)).leased()).isTrue();
    }
    CompletableFuture<?> made = world.client.mkdir(world.request(), path, false, 0755);
    world.pass(3 * SECOND);
    assertThat(made).isNotDone();
    assertThat(world.get(world.operator.cacheHolders(path))).hasSize(1_000);

    world.pass(SECOND / 5);

    assertThat(made).isCompleted();
    assertThat(world.state.cacheSessions()).isEmpty();
    assertThat(world.log.appended)
        .noneMatch(
            one -> one instanceof Operation.EndCacheSessions end && end.sessions().size() > 64);
  }

  @Test
  void leasesYieldToFilesWhileTheHeapIsNearlyFull() {
    world.checksInvariant = false;
    world.heapNearlyFull = true;
    Caching.Session session = open(1);
    FilePath deep = new FilePath(("/" + "x".repeat(250)).repeat(16));
    for (int i = 0; i < 8_000; i++) {
      world.get(world.client.cacheLookup(session, deep.child("" + i), 0));
    }
    assertThat(world.loop.cacheStats().leases()).isBetween(7_800, 7_900);

    world.heapNearlyFull = false;
    world.get(world.client.cacheLookup(session, deep.child("first"), 0));
    assertThat(world.get(world.client.cacheLookup(session, deep.child("second"), 0)).leased())
        .isTrue();
  }

  @Test
  void evictionsThatOvertakeAListingDoNotOutdateItsLeases() {
    for (String name : List.of("/a", "/b", "/c", "/d")) {
      world.get(world.client.mkdir(world.request(), new FilePath(name), false, 0755));
    }
    Caching.Session session = world.get(world.client.openCacheSession(new ClientId(1, 1), "m", 3));

    Caching.Listing listing = world.get(world.client.cacheList(session, FilePath.ROOT, "", 10));

    assertThat(world.get(world.client.renewCacheSession(session, 0, Optional.empty())).revoked())
        .containsExactly(FilePath.ROOT, new FilePath("/a"));
    assertThat(listing.directory().leased()).isFalse();
    assertThat(listing.entries())
        .allMatch(entry -> entry.revocations() == 2)
        .extracting(Caching.Lookup::leased)
        .containsExactly(false, true, true, true);
  }

  @Test
  void limitsFollowTheHeapAndOneIdentityCannotTakeAllSessions() {
    assertThat(CacheLimits.of(128 << 20, 1_000_000))
        .returns(4_096, CacheLimits::sessions)
        .returns(1_024, CacheLimits::sessionsPerIdentity);
    assertThat(CacheLimits.of(2L << 30, 160_000))
        .returns(256L << 20, CacheLimits::leaseBytes)
        .returns(43_690, CacheLimits::sessions)
        .returns(40_000, CacheLimits::sessionsPerIdentity);
  }

  private Caching.Session open(int mount) {
    return world.get(world.client.openCacheSession(new ClientId(mount, 1), "mount", 30_000));
  }
}
