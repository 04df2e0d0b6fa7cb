package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.CacheRules;
import io.leasefs.simulator.workload.CacheWorkload;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Cache leases that cover many paths, in a simulated cluster whose lease TTL is 2 s. */
class CoverScenariosTest {
  private static final FilePath SET = new FilePath("/set");
  private static final FilePath SNAPSHOT = new FilePath("/set/.snapshot/s");

  private final Script script = new Script(1, 3);
  private final CacheRules rules = new CacheRules(script.loop, script.world.masters());
  private final CacheWorkload writer = client(1, 1);

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  void aShuffledPassAfterAPauseAsksForNothing() {
    List<FilePath> files = fill(SET, 2_500);
    MetadataCache cache = client(2, 3_000).cache;
    pass(cache, files);
    assertThat(cache.misses()).isLessThan(60);
    assertThat(leases()).isBetween(1_024, 1_030);
    List<FilePath> opened = files.subList(0, 20);
    opened.forEach(file -> await(cache.layout(file)));

    script.pass(90 * SECOND);
    long misses = cache.misses();
    pass(cache, files);
    opened.forEach(file -> assertThat(cache.layout(file)).isCompleted());
    assertThat(cache.misses()).isEqualTo(misses);
  }

  @Test
  void aChangeEndsTheCoverAndLaterOnesAffectOnlyTheirFiles() {
    List<FilePath> files = fill(SET, 30);
    MetadataCache cache = client(2, 40).cache;
    await(cache.list(SET, "", 100));
    assertThat(leases()).isEqualTo(21);
    await(change(SET.child("new"), new PathChange.Mkdir(false, 0755)));
    assertThat(cached(cache, files)).isEqualTo(files);

    await(cache.stat(SET));
    script.clientHost(2).freeze();
    CompletableFuture<?> changed = chmod(files.getLast());
    script.pass(500 * MILLI);
    assertThat(changed).isNotDone();
    assertThat(holders(files.getLast())).singleElement().returns(1, Caching.Holder::revoked);
    script.clientHost(2).thaw();
    await(changed);
    assertThat(cached(cache, files)).isEqualTo(files.subList(0, 19));

    await(cache.list(SET, "", 100));
    assertThat(cache.cachedStatus(files.getLast().text()).mode()).isEqualTo(0700);
    await(chmod(files.get(25)));
    assertThat(cached(cache, files)).hasSize(29).doesNotContain(files.get(25));
  }

  @Test
  void oneLeaseCoversASnapshotUntilItIsDeleted() {
    fill(SET.child("a"), 10);
    await(writer.router.change("create", (master, id) -> master.createSnapshot(id, SET, "s")));
    MetadataCache cache = client(2, 100).cache;
    FilePath directory = SNAPSHOT.child("a");
    List<FilePath> files =
        await(cache.list(directory, "", 100)).stream().map(FileStatus::path).toList();
    assertThat(leases()).isOne();

    CompletableFuture<?> refused = chmod(files.getFirst());
    script.until(SECOND, "a refusal", refused::isCompletedExceptionally);
    await(chmod(SET.child("a").child(files.getFirst().name())));
    assertThat(cached(cache, files)).hasSize(10);

    await(writer.router.change("delete", (master, id) -> master.deleteSnapshot(id, SET, "s")));
    assertThat(cache.size()).isZero();
    assertThat(cache.cachedNames(directory, "", 100)).isEmpty();
  }

  @Test
  void aFileIsCachedUntilAnyOfItsNamesChanges() {
    FilePath file = fill(SET, 1).getFirst();
    MetadataCache cache = client(2, 100).cache;
    FilePath other = new FilePath("/other/deep/name");
    await(change(other.parent(), new PathChange.Mkdir(true, 0755)));
    await(change(other, new PathChange.CreateLink(file)));
    await(cache.stat(file));
    assertThat(cache.cachedStatus(file.text()).details().links()).isEqualTo(2);

    await(change(new FilePath("/other"), new PathChange.Delete(true, false, false)));
    assertThat(await(cache.stat(file)).details().links()).isOne();
    await(change(new FilePath("/other"), new PathChange.Restore()));
    assertThat(await(cache.stat(file)).details().links()).isEqualTo(2);
    assertThat(cache.size()).isOne();

    await(chmod(other));
    assertThat(await(cache.stat(file)).mode()).isEqualTo(0700);
  }

  @Test
  void coveredPathsDoNotExceedTheCapacity() {
    List<FilePath> files = fill(SET, 50);
    MetadataCache cache = client(2, 10).cache;
    pass(cache, files);
    assertThat(cache.size()).isEqualTo(10);
    assertThat(leases()).isEqualTo(6);
  }

  @Test
  void aClientThatKnowsNoCoversGetsALeaseForEachPath() {
    fill(SET, 3);
    await(writer.router.change("create", (master, id) -> master.createSnapshot(id, SET, "s")));
    Caching.Session session =
        await(
            writer.router.ask(
                "open", master -> master.openCacheSession(writer.router.client(), "old", 100)));
    Caching.Listing listing =
        await(writer.router.ask("list", master -> master.cacheList(session, SNAPSHOT, "", 9)));
    assertThat(listing.entries()).hasSize(3).allMatch(it -> it.leased() && it.cover().isEmpty());
  }

  /** Creates empty files. */
  private List<FilePath> fill(FilePath directory, int count) {
    await(change(directory, new PathChange.Mkdir(true, 0755)));
    List<FilePath> files =
        IntStream.range(0, count).mapToObj(i -> directory.child("f" + (10_000 + i))).toList();
    for (List<FilePath> part : Lists.partition(files, SmallFiles.MAX_BATCH)) {
      var puts = part.stream().map(CoverScenariosTest::emptyFile).toList();
      var batch = new SmallFiles.Batch(puts, List.of(), false);
      await(writer.router.change("put", (master, id) -> master.writeFiles(id, batch)));
    }
    return files;
  }

  private static SmallFiles.Change emptyFile(FilePath path) {
    var file =
        new SmallFiles.Create(
            path, false, 3, 0, Durability.REPLICATED, 0644, false, false, Optional.empty());
    return new SmallFiles.Put(file, Optional.empty(), false, Optional.empty(), PublishOptions.NONE);
  }

  /** Looks up each file after its directory, as a mount does. */
  private void pass(MetadataCache cache, List<FilePath> files) {
    List<FilePath> shuffled = new ArrayList<>(files);
    Collections.shuffle(shuffled, new SplitMixRandom(script.loop.now()));
    for (FilePath file : shuffled) {
      await(cache.stat(file.parent()));
      assertThat(await(cache.stat(file)).path()).isEqualTo(file);
    }
  }

  private static List<FilePath> cached(MetadataCache cache, List<FilePath> files) {
    return files.stream().filter(file -> cache.cachedStatus(file.text()) != null).toList();
  }

  private int leases() {
    return holders(FilePath.ROOT).stream().mapToInt(Caching.Holder::leases).sum();
  }

  private List<Caching.Holder> holders(FilePath path) {
    return await(writer.router.askAdmin("why", 0, admin -> admin.cacheHolders(path)));
  }

  private CompletableFuture<?> chmod(FilePath path) {
    return change(
        path, new PathChange.SetAttributes(Optional.empty(), Optional.of(0700), Optional.empty()));
  }

  private CompletableFuture<?> change(FilePath path, PathChange change) {
    return writer.namespace.apply(path, change);
  }

  private CacheWorkload client(int host, int maxEntries) {
    return new CacheWorkload(
        script.world, rules, script.clientHost(host).begin(), maxEntries, new SplitMixRandom(host));
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(5 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
