package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.CacheRules;
import io.leasefs.simulator.workload.CacheWorkload;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cache leases in a simulated cluster whose lease TTL is 2 s. */
class CacheScenariosTest {
  private static final FilePath DIRECTORY = new FilePath("/c/a");
  private static final FilePath CACHED = new FilePath("/c/a/x");

  private Script script;
  private CacheRules rules;
  private CacheWorkload reader;
  private CacheWorkload writer;

  private void start(Script started) {
    script = started;
    rules = new CacheRules(script.loop, script.world.masters());
    reader = client(1);
    writer = client(2);
    await(SECOND, mkdir(CACHED));
    await(SECOND, reader.cache.stat(CACHED));
    assertThat(isCached()).isTrue();
  }

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  void leasesAreRenewedAndUnrelatedChangesDoNotWait() {
    start(new Script(1, 3));
    script.pass(10 * SECOND);
    script.clientHost(1).freeze();
    await(50 * MILLI, mkdir(new FilePath("/c/a/x2")));
    await(50 * MILLI, mkdir(DIRECTORY));
    assertThat(isCached()).isTrue();
    assertThat(reader.cache.misses()).isEqualTo(1);
  }

  @Test
  void aSuspendedHolderIsNamedAndBusyReadersDoNotProlongTheWait() {
    start(new Script(2, 3));
    CacheWorkload busy = client(3);
    script.clientHost(1).suspend();
    CompletableFuture<?> renamed = rename();
    script.pass(50 * MILLI);
    for (int i = 0; i < 20; i++) {
      await(SECOND, busy.cache.stat(CACHED));
    }
    assertThat(busy.cache.hits()).isZero();
    assertThat(renamed).isNotDone();
    assertThat(holders())
        .singleElement()
        .returns(script.clientHost(1).name(), Caching.Holder::name)
        .returns(1, Caching.Holder::revoked);
    await(2_100 * MILLI, renamed);
    assertThat(isCached()).isFalse();
  }

  @Test
  @Tag("F62")
  void aSlowHolderKeepsItsSessionWhileItMakesProgress() {
    start(new Script(3, 3));
    Script.Writer appender = script.writer(3);
    for (int i = 0; i < 2_000; i++) {
      Futures.ignore(reader.cache.stat(DIRECTORY.child("missing" + i)));
    }
    await(SECOND, reader.cache.stat(FilePath.ROOT));
    script.until(5 * SECOND, "all cached", () -> reader.cache.size() == 2_002);
    long began = script.loop.now();
    script.clientHost(1).freeze();
    CompletableFuture<?> renamed = rename();
    CompletableFuture<?> own =
        reader.router.change(
            "mkdir", (master, id) -> master.mkdir(id, new FilePath("/c/own"), true, 0755));
    while (reader.cache.size() > 1) {
      script.clientHost(1).freeze();
      script.pass(400 * MILLI);
      appender.appendAndWait(100 * MILLI);
      assertThat(renamed).isNotDone();
      int before = reader.cache.size();
      script.clientHost(1).thaw();
      script.until(SECOND, "one page of revocations", () -> reader.cache.size() < before);
    }
    assertThat(own).isCompleted();
    await(50 * MILLI, renamed);
    assertThat(script.loop.now() - began).isGreaterThan(3 * SECOND);
    assertThat(reader.cache.cachedStatus("/")).isNotNull();
  }

  @Test
  @Tag("F63")
  void aRevokedLeaseIsNotReclaimedAfterARestart() {
    start(new Script(4, 3));
    CacheSessionEntry old = sessions().getFirst();
    script.clientHost(1).freeze();
    await(3 * SECOND, rename());
    script.world.kill(script.world.masters().first());
    script.restartMaster();
    assertThat(sessions()).isEmpty();
    var reclaimed =
        new Caching.Session(
            old.session(),
            old.client(),
            old.ttlNanos(),
            0,
            /* cooperative= */ false,
            /* knowsAcls= */ false);
    Caching.Renewal reply =
        await(
            3 * SECOND,
            writer.router.ask(
                "renew", master -> master.renewCacheSession(reclaimed, 0, Optional.empty())));
    assertThat(reply).isEqualTo(Caching.Renewal.ENDED);
    script.clientHost(1).thaw();
    script.pass(3 * SECOND);
    assertThat(reader.cache.size()).isZero();
    assertThatThrownBy(() -> await(SECOND, reader.cache.stat(CACHED)))
        .hasMessageContaining("no such file");
  }

  @Test
  void aNewLeaderWaitsOnlyUntilTheHoldersHaveDroppedTheirCaches() {
    start(Script.withThreeMasters(5, 3));
    script.clientHost(1).freeze();
    script.pass(700 * MILLI); // so that no renewal is left waiting for its timeout
    script.world.kill(script.world.masters().leader());
    assertThat(holders()).singleElement().returns(true, Caching.Holder::inherited);
    CompletableFuture<?> renamed = rename();
    script.pass(100 * MILLI);
    assertThat(renamed).isNotDone();
    script.clientHost(1).thaw();
    await(500 * MILLI, renamed);
    assertThat(isCached()).isFalse();
  }

  @Test
  void anIdleCacheClosesItsSession() {
    start(new Script(6, 3));
    script.until(65 * SECOND, "no session", () -> sessions().isEmpty());
    await(SECOND, reader.cache.stat(CACHED));
    assertThat(isCached()).isTrue();
  }

  @Test
  void smallContentThatArrivesAfterItsOpeningEndedRevokesTheLease() {
    start(new Script(7, 3));
    FilePath path = DIRECTORY.child("late");
    var create =
        new MasterApi.CreateFile(
            path, false, 3, 0, Durability.REPLICATED, 0644, false, Optional.empty());
    MasterApi.OpenFile open =
        await(
            SECOND,
            writer.router.change(
                "create", (master, id) -> master.create(id, create, Locality.UNKNOWN)));
    script.pass(40 * SECOND); // nothing renews the writer's session
    assertThat(await(SECOND, reader.cache.stat(path)).openWriters()).isZero();
    assertThat(reader.cache.cachedStatus(path.text())).isNotNull();

    SmallFiles.Reservation reserved =
        await(
            SECOND,
            writer.router.change(
                "reserve",
                (master, id) -> master.reserveChunks(id, 1, 3, List.of(), Locality.UNKNOWN)));
    var content = new SmallFiles.Content(reserved.firstChunk(), 100, 0);
    var close =
        new SmallFiles.Close(
            open.status().id(),
            open.openNumber(),
            Optional.of(content),
            Optional.empty(),
            /* exclusive= */ false,
            Optional.empty());
    var batch = new SmallFiles.Batch(List.of(close), List.of(), false);
    MasterApi master = writer.masters.getFirst(); // The chunk was never stored.
    await(SECOND, writer.router.change("close", (_, id) -> master.writeFiles(id, batch)));

    assertThat(await(SECOND, reader.cache.stat(path)).lengthBytes()).isEqualTo(100);
  }

  private CacheWorkload client(int host) {
    return new CacheWorkload(
        script.world, rules, script.clientHost(host).begin(), 10_000, new SplitMixRandom(host));
  }

  private boolean isCached() {
    return reader.cache.cachedStatus(CACHED.text()) != null;
  }

  private List<CacheSessionEntry> sessions() {
    return script.world.state().read(StateView::cacheSessions);
  }

  private List<Caching.Holder> holders() {
    return await(
        5 * SECOND, writer.router.askAdmin("why", 0, admin -> admin.cacheHolders(DIRECTORY)));
  }

  private CompletableFuture<?> mkdir(FilePath path) {
    return writer.router.change("mkdir", (master, id) -> master.mkdir(id, path, true, 0755));
  }

  private CompletableFuture<?> rename() {
    return writer.router.change(
        "rename", (master, id) -> master.rename(id, DIRECTORY, new FilePath("/c/b"), false));
  }

  private <T> T await(long nanos, CompletableFuture<T> future) {
    script.until(nanos, "an answer", future::isDone);
    return future.join();
  }
}
