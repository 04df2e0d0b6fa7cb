package io.leasefs.master.cache.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating.Demand;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The table's work in slices, between which leases are granted, returned and replaced. */
class CacheLeaseSlicesTest {
  private static final long TTL = 1_000_000_000;
  private static final List<FilePath> PATHS =
      Stream.of("/", "/a", "/a.b", "/a/b", "/a/b/c", "/a/d", "/a0", "/é/€")
          .map(FilePath::new)
          .toList();

  /** What a client knows of its session. */
  private record Client(CacheHolder holder, Set<FilePath> cached) {}

  private final CacheLeaseTable table =
      new CacheLeaseTable(
          LeaseTerms.ofTtl(TTL), 10_000, _ -> {}, new DelegationTable.Listener() {});
  private final DelegationTable delegations = table.delegations();
  private final List<Client> clients = new ArrayList<>();
  private final Random random = new Random(1);
  private int sessions;
  private long now;

  @Test
  void sharedLeasesAgreeWithWhatTheClientsHaveCached() {
    for (now = 1; now < 30_000; now++) {
      while (clients.size() < (now / 3_000 % 2 == 0 ? 60 : 2)) {
        clients.add(new Client(open(Optional.empty()), new HashSet<>()));
      }
      step(clients.get(random.nextInt(clients.size())), PATHS.get(random.nextInt(PATHS.size())));
      assertThat(table.leaseCount())
          .isEqualTo(clients.stream().mapToInt(one -> one.cached.size()).sum());
      assertThat(table.leaseBytes()).isBetween(0L, 10_000L);
      assertThat(table.holders().nextExpiry())
          .isEqualTo(clients.stream().mapToLong(one -> one.holder.endNanos).min().orElseThrow());
    }
    clients.forEach(client -> table.remove(client.holder));
    assertThat(table.purge(() -> true)).isTrue();
    assertThat(table.leaseBytes()).isZero();
  }

  @Test
  void aRecallContinuesWhereItsSliceEnded() {
    List<CacheHolder> holders = Stream.of("/a/1", "/a/2", "/a/3/x").map(this::holding).toList();
    CacheHolder outside = holding("/a0");
    assertThat(recallTwo()).isEqualTo(Blocker.Work.UNFINISHED);
    for (CacheHolder holder : holders.reversed()) {
      assertThat(recallTwo()).isSameAs(holder);
      assertThat(acknowledge(holder)).hasSize(1);
    }
    assertThat(recallTwo()).isNull();
    assertThat(outside.revocations()).isZero();
  }

  @Test
  void aListingVisitsOnlyItsEntriesAndIgnoresLaterGrants() {
    CacheHolder entry = holding("/a/2");
    List.of("/a/1/x", "/a/3/x", "/b").forEach(this::holding);
    Scope scope = new Scope(new FilePath("/a"), Scope.Depth.ENTRIES);
    FlushRequest flush = delegations.flushFor(Optional.empty());
    assertThat(flush.advance(scope, slice(1), 0)).isSameAs(entry);
    holding("/a/4");
    acknowledge(entry);
    assertThat(flush.advance(scope, slice(2), 0)).isNull();
  }

  @Test
  void aFlushFindsADelegationThatWasWidenedBetweenTwoSlices() {
    Scope scope = new Scope(FilePath.ROOT, true);
    CacheHolder holder = holding("/a/x");
    FlushRequest flush = delegations.flushFor(Optional.empty());
    holding("/a.b");
    assertThat(flush.advance(scope, slice(1), 0)).isEqualTo(Blocker.Work.UNFINISHED);
    assertThat(delegations.delegate(holder, new FilePath("/a"), true)).isTrue();
    assertThat(flush.advance(scope, slice(1), 0)).isSameAs(holder);
  }

  @Test
  void aFlushDoesNotWaitForAHolderThatEndedBetweenTwoSlices() {
    Scope scope = new Scope(FilePath.ROOT, true);
    CacheHolder holder = holding("/a");
    FlushRequest flush = delegations.flushFor(Optional.empty());
    holding("/b");
    assertThat(flush.advance(scope, slice(1), 0)).isEqualTo(Blocker.Work.UNFINISHED);
    table.remove(holder);
    assertThat(flush.advance(scope, slice(1), 0)).isEqualTo(Blocker.Work.UNFINISHED);
    assertThat(flush.advance(scope, slice(1), 0)).isNull();
  }

  @Test
  void lookupsShareAFlushOnlyUntilItIsSent() {
    Scope scope = new Scope(new FilePath("/a"), false);
    CacheHolder holder = holding("/a");
    delegations.flushFor(Optional.empty()).advance(scope, slice(1), 0);
    FlushRequest early = delegations.flushFor(Optional.empty());
    assertThat(early.advance(scope, slice(1), 0)).isSameAs(holder);
    assertThat(holder.send(0, 0)).hasSize(1);
    FlushRequest late = delegations.flushFor(Optional.empty());
    assertThat(late.advance(scope, slice(1), 0)).isSameAs(holder);

    table.renew(holder, 1, 0);

    assertThat(early.advance(scope, slice(1), 0)).isNull();
    assertThat(late.advance(scope, slice(1), 0)).isSameAs(holder);
    assertThat(acknowledge(holder)).hasSize(1);
    assertThat(late.advance(scope, slice(1), 0)).isNull();
  }

  private void step(Client client, FilePath path) {
    switch (random.nextInt(24)) {
      case 0 -> {
        table.remove(client.holder);
        clients.remove(client);
      }
      case 1 -> table.purge(slice(8));
      case 2, 3 -> checkRevocation(new Scope(path, random.nextBoolean()));
      case 4 -> checkSearch(path);
      case 5, 6, 7 -> acknowledge(client.holder).forEach(client.cached::remove);
      case 8 -> {
        acknowledge(client.holder).forEach(client.cached::remove);
        table.release(client.holder, now, List.of(path));
        client.cached.remove(path);
      }
      default -> {
        if (table.grant(client.holder, path)) {
          client.cached.add(path);
        }
      }
    }
  }

  private void checkRevocation(Scope scope) {
    Blocker blocker = table.revoke(List.of(scope), _ -> false, slice(random.nextInt(6)));
    if (blocker instanceof Blocker.Work) {
      return;
    }
    List<Blocker> caching = new ArrayList<>();
    for (Client client : clients) {
      for (FilePath path : client.cached) {
        if (path.equals(scope.path()) || scope.hasBelow(path)) {
          assertThat(client.holder.send(client.holder.acknowledged(), now)).contains(path);
          caching.add(client.holder);
        }
      }
    }
    assertThat(blocker == null ? caching.isEmpty() : caching.contains(blocker)).isTrue();
  }

  private void checkSearch(FilePath path) {
    HolderSearch search = table.listing().holdersOf(path);
    while (!search.advance(slice(2))) {
      table.purge(slice(random.nextInt(2)));
    }
    Predicate<FilePath> related = other -> other.isWithin(path) || path.isWithin(other);
    assertThat(search.result(now).stream().map(Caching.Holder::leases).toList())
        .isEqualTo(
            clients.stream()
                .map(client -> (int) client.cached.stream().filter(related).count())
                .filter(count -> count > 0)
                .toList());
  }

  private @Nullable Blocker recallTwo() {
    List<Scope> tree = List.of(new Scope(new FilePath("/a"), true));
    return delegations.recall(tree, _ -> false, _ -> Demand.YIELD, slice(2), 0);
  }

  private List<FilePath> acknowledge(CacheHolder holder) {
    List<FilePath> revoked = holder.send(holder.acknowledged(), now);
    assertThat(table.renew(holder, holder.sent(), now)).isTrue();
    return revoked;
  }

  private CacheHolder holding(String directory) {
    CacheHolder holder = open(Optional.of(new FileId(1)));
    assertThat(delegations.delegate(holder, new FilePath(directory), true)).isTrue();
    return holder;
  }

  private CacheHolder open(Optional<FileId> firstId) {
    sessions++;
    long ttl = TTL + 100L * random.nextInt(2);
    var entry =
        new CacheSessionEntry(
            new SessionId(sessions), new ClientId(sessions, 1), "test", ttl, firstId);
    return table.holders().open(entry, 5, now);
  }

  private static BooleanSupplier slice(int items) {
    AtomicInteger left = new AtomicInteger(items);
    return () -> left.getAndDecrement() > 0;
  }
}
