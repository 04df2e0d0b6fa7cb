package io.leasefs.client.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating.LeaderTime;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.NanoTimeClock;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CacheSessionTest {
  @Test
  void aGrantThatArrivesAfterItsRevocationIsDropped() {
    Clock clock = new NanoTimeClock();
    SendTime now = SendTime.now(clock);
    CacheSession session =
        new CacheSession(
            new Caching.Session(
                new SessionId(1),
                new ClientId(0, 1),
                Long.MAX_VALUE,
                0,
                /* cooperative= */ false,
                /* knowsAcls= */ false),
            100,
            /* selective= */ false,
            clock,
            now,
            path -> {});
    FilePath path = new FilePath("/a");
    session.apply(
        new Caching.Renewal(false, true, List.of(path), List.of(), LeaderTime.UNKNOWN), now);
    session.put(session.asking(), path, new Caching.Lookup(Optional.empty(), true, 0), false);
    assertThat(session.get("/a")).isNull();
    session.put(session.asking(), path, new Caching.Lookup(Optional.empty(), true, 1), false);
    assertThat(session.get("/a")).isNotNull();
  }

  @Test
  void pagesJoinIntoOneListingOfBoundedLength() {
    CacheSession session = session(3);
    FilePath directory = new FilePath("/d");
    session.put(session.asking(), listing("/d", "c"), "b", 2);
    assertThat(session.listing(directory).size()).isZero();
    session.put(session.asking(), listing("/d", "a", "b"), "", 2);
    assertThat(session.page(directory, "a", 1, true)).hasSize(1);
    assertThat(session.page(directory, "a", 2, true)).isNull();
    assertThat(session.listing(directory).lacks("z")).isFalse();
    session.put(session.asking(), listing("/d", "c"), "b", 2);
    assertThat(session.page(directory, "", 9, true)).hasSize(3);
    assertThat(session.listing(directory).lacks("z")).isTrue();

    session.remove(directory.child("b"));
    assertThat(session.page(directory, "", 9, true)).isNull();
    assertThat(session.page(directory, "", 9, false)).hasSize(3);

    session.put(session.asking(), listing("/e", "a"), "", 2);
    assertThat(session.page(new FilePath("/e"), "", 9, false)).isNull();
    session.remove(directory);
    session.put(session.asking(), listing("/e", "a"), "", 2);
    assertThat(session.page(new FilePath("/e"), "", 9, false)).hasSize(1);
  }

  @Test
  void aChangeReleasesWhatItAffectsAndOutdatesEarlierLookups() {
    CacheSession session = session(9);
    Caching.Session before = session.asking();
    session.put(before, listing("/d", "a", "a.txt"), "", 9);
    session.put(before, listing("/d/a", "x"), "", 9);
    FilePath byId = FilePath.ofId(new FileId("/d".hashCode())).child("a");
    assertThat(session.release(List.of(new PathChange.Hold(true).at(byId)))).isNull();

    Caching.Release release =
        session.release(List.of(new PathChange.Delete(true, true, false).at(byId)));
    assertThat(release.released()).map(FilePath::text).containsExactly("/d", "/d/a", "/d/a/x");
    assertThat(release.wanted()).map(FilePath::text).containsExactly("/d");
    assertThat(session.size()).isEqualTo(1);
    assertThat(session.put(before, new FilePath("/d"), leased("/d"), false)).isFalse();
    session.put(release, List.of(leased("/d")));
    assertThat(session.get("/d")).isNotNull();
  }

  @Test
  void aSelectiveCacheBoundsTheMemoryOfLargeEntries() {
    CacheSession session = session(10, /* selective= */ true);
    Xattrs large = Xattrs.NONE.with("user.large", new byte[4000]);
    Predicate<String> keepsLarge =
        path -> {
          FileStatus status = leased(path).found().orElseThrow().status();
          FileStatus grown = status.withDetails(status.details().withXattrs(large));
          var found = Optional.of(new FileLayout(status.id(), grown, List.of(), true));
          return session.put(
              session.asking(), status.path(), new Caching.Lookup(found, true, 0), false);
        };

    assertThat(Stream.of("/a", "/b", "/c").filter(keepsLarge)).containsExactly("/a", "/b");
    assertThat(session.put(session.asking(), new FilePath("/d"), leased("/d"), false)).isTrue();
    session.remove(new FilePath("/a"));
    assertThat(keepsLarge.test("/c")).isTrue();
  }

  private static CacheSession session(int maxNames) {
    return session(maxNames, /* selective= */ false);
  }

  private static CacheSession session(int maxNames, boolean selective) {
    Clock clock = new NanoTimeClock();
    Caching.Session id =
        new Caching.Session(
            new SessionId(1),
            new ClientId(0, 1),
            Long.MAX_VALUE,
            1,
            /* cooperative= */ false,
            /* knowsAcls= */ false);
    return new CacheSession(id, maxNames, selective, clock, SendTime.now(clock), path -> {});
  }

  private static Caching.Listing listing(String directory, String... names) {
    return new Caching.Listing(
        leased(directory), Stream.of(names).map(name -> leased(directory + "/" + name)).toList());
  }

  private static Caching.Lookup leased(String path) {
    FileId id = new FileId(path.hashCode());
    FileStatus status =
        new FileStatus(
            new FilePath(path),
            id,
            true,
            0,
            0,
            0,
            Durability.SYNCED,
            0755,
            0,
            0,
            0,
            0,
            "",
            "",
            /* lengthIncomplete= */ false,
            FileDetails.UNKNOWN);
    return new Caching.Lookup(Optional.of(new FileLayout(id, status, List.of(), true)), true, 0);
  }

  @Test
  void everyEntryThatLeavesTheCacheIsReported() {
    Clock clock = new NanoTimeClock();
    SendTime now = SendTime.now(clock);
    List<String> dropped = new ArrayList<>();
    Caching.Session id =
        new Caching.Session(
            new SessionId(1),
            new ClientId(0, 1),
            Long.MAX_VALUE,
            0,
            /* cooperative= */ false,
            /* knowsAcls= */ false);
    CacheSession session =
        new CacheSession(
            id, 100, /* selective= */ false, clock, now, path -> dropped.add(path.text()));
    for (String path : List.of("/revoked", "/forgotten", "/kept")) {
      session.put(
          session.asking(),
          new FilePath(path),
          new Caching.Lookup(Optional.empty(), true, 0),
          false);
    }
    session.apply(
        new Caching.Renewal(
            false, true, List.of(new FilePath("/revoked")), List.of(), LeaderTime.UNKNOWN),
        now);
    session.remove(new FilePath("/forgotten"));
    session.end();
    assertThat(dropped).containsExactly("/revoked", "/forgotten", "/kept");
  }
}
