package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating.Demand;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A delegation gives way to clients that want to cache what its holder does not change. */
class DelegationReadersTest {
  // The holder has /top/d, which contains the directories "data" and "out".
  private static final String D = "/top/d";
  private static final String DATA = D + "/data/sample";
  private static final String OUT = D + "/out";

  private final World world = World.with("cs1", "cs2", "cs3");
  private final MasterApi master = world.client;
  private DelegationHolder holder;
  private Caching.Session reader;
  private long revoked;
  private int names;

  @BeforeEach
  void delegate() {
    world.get(master.mkdir(world.request(), new FilePath(DATA), true, 0755));
    world.get(master.mkdir(world.request(), new FilePath(OUT), true, 0755));
    holder = new DelegationHolder(world, 11, true).holding(D);
    reader = world.get(master.openCacheSession(new ClientId(12, 1), "reader", 1_000));
  }

  @Test
  void changesElsewhereDoNotKeepAReaderFromCaching() {
    for (int i = 0; i < 32; i++) {
      change(D);
      change(OUT);
      assertThat(isLeased(DATA)).isFalse();
      pass(500);
    }

    assertThat(holder.demands()).containsExactly(Demand.RETURN);
    holder.giveBack();
    assertThat(isLeased(DATA)).isTrue();
  }

  @Test
  void holderObtainsOnlyWhatOthersDoNotRead() {
    readUntilRecalled();

    assertThat(holder.obtains(D)).isFalse();
    assertThat(holder.obtains("/top")).isFalse();
    assertThat(holder.obtains(OUT)).isTrue();
    assertThat(isLeased(DATA)).isTrue();
  }

  @Test
  void refusalLastsWhileOthersRead() {
    readUntilRecalled();
    for (int i = 0; i < 5; i++) {
      pass(2_000);
      assertThat(holder.obtains(D)).isFalse();
      assertThat(isLeased(D)).isTrue();
    }

    pass(3_000);

    assertThat(obtainsAfterRevocations()).isTrue();
  }

  @Test
  void oneLongListingCostsThreeSeconds() {
    readUntilRecalled();
    leaseManyPaths();

    pass(3_000);

    assertThat(obtainsAfterRevocations()).isTrue();
  }

  @Test
  void readerThatComesBackKeepsItsLeasesLonger() {
    readUntilRecalled();
    pass(3_000);
    assertThat(obtainsAfterRevocations()).isTrue();
    readUntilRecalled(8);

    pass(14_000);
    assertThat(holder.obtains(D)).isFalse();
    leaseManyPaths();
    pass(16_000);
    assertThat(holder.obtains(D)).isFalse();
  }

  @Test
  void busyHolderKeepsTheDirectoryThatOthersWatch() {
    for (int i = 0; i < 50; i++) {
      change(D);
      assertThat(isLeased(D)).isFalse();
      assertThat(isLeased(D + "/new" + names)).isFalse();
    }

    assertThat(holder.lookUp(D).leased()).isTrue();
  }

  @Test
  void ownLookupsDoNotKeepAClientFromADelegation() {
    readUntilRecalled();
    var own = world.get(master.openCacheSession(holder.client, "own", 10));
    pass(2_000);
    world.get(master.cacheLookup(own, new FilePath(OUT), 0));
    world.get(master.closeCacheSession(own));

    pass(1_000);

    assertThat(obtainsAfterRevocations()).isTrue();
  }

  private void change(String directory) {
    assertThat(holder.flush(holder.mkdir(directory + "/new" + ++names))).containsExactly("OK");
  }

  private void readUntilRecalled() {
    readUntilRecalled(32);
  }

  private void readUntilRecalled(int lookups) {
    for (int i = 0; i < lookups; i++) {
      assertThat(isLeased(DATA)).isFalse();
    }
    assertThat(holder.demands()).containsExactly(Demand.RETURN);
    holder.giveBack();
  }

  private void leaseManyPaths() {
    for (int i = 0; i < 300; i++) {
      assertThat(isLeased(DATA + i)).isTrue();
    }
  }

  /** Looks a path up. The holder acknowledges the flush for it, but no recall that follows. */
  private boolean isLeased(String path) {
    CompletableFuture<Caching.Lookup> lookup = master.cacheLookup(reader, new FilePath(path), 0);
    world.settle();
    if (!lookup.isDone()) {
      holder.giveBack();
    }
    return world.get(lookup).leased();
  }

  private boolean obtainsAfterRevocations() {
    var grant = master.delegate(holder.session.leases(), new FilePath(D));
    world.settle();
    while (!grant.isDone()) {
      revoked +=
          world.get(master.renewCacheSession(reader, revoked, Optional.empty())).revoked().size();
    }
    return grant.join().leased();
  }

  /** Lets time pass while both sessions are renewed. */
  private void pass(long millis) {
    for (long passed = 0; passed < millis; passed += 500) {
      var _ = holder.renew();
      var _ = master.renewCacheSession(reader, revoked, Optional.empty());
      world.pass(500 * World.MILLIS);
    }
  }
}
