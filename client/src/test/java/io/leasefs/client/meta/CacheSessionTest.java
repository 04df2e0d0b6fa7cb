package io.leasefs.client.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.NanoTimeClock;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CacheSessionTest {
  @Test
  void aGrantThatArrivesAfterItsRevocationIsDropped() {
    Clock clock = new NanoTimeClock();
    CacheSession.Time now = CacheSession.Time.now(clock);
    CacheSession session =
        new CacheSession(
            new Caching.Session(new SessionId(1), new ClientId(0, 1), Long.MAX_VALUE),
            clock,
            now,
            path -> {});
    FilePath path = new FilePath("/a");
    session.apply(new Caching.Renewal(false, true, List.of(path)), now);
    session.put(path, new Caching.Lookup(Optional.empty(), true, 0), false, 0);
    assertThat(session.get("/a")).isNull();
    session.put(path, new Caching.Lookup(Optional.empty(), true, 1), false, 0);
    assertThat(session.get("/a")).isNotNull();
  }

  @Test
  void everyEntryThatLeavesTheCacheIsReported() {
    Clock clock = new NanoTimeClock();
    CacheSession.Time now = CacheSession.Time.now(clock);
    List<String> dropped = new ArrayList<>();
    Caching.Session id = new Caching.Session(new SessionId(1), new ClientId(0, 1), Long.MAX_VALUE);
    CacheSession session = new CacheSession(id, clock, now, path -> dropped.add(path.text()));
    for (String path : List.of("/revoked", "/forgotten", "/kept")) {
      session.put(new FilePath(path), new Caching.Lookup(Optional.empty(), true, 0), false, 0);
    }
    session.apply(new Caching.Renewal(false, true, List.of(new FilePath("/revoked"))), now);
    session.remove(new FilePath("/forgotten"));
    session.end();
    assertThat(dropped).containsExactly("/revoked", "/forgotten", "/kept");
  }
}
