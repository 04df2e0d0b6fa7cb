package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.cli.command.Waiting;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.Network;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Which requests a caching client sends when it walks and changes a directory. */
class CachedListingTest {
  private static final int FILES = 20;
  private static final Set<String> BACKGROUND =
      Set.of(
          "greet",
          "announce",
          "reportActivity",
          "openCacheSession",
          "isOffered",
          "master",
          "chunkServer",
          "directReads");

  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs writer = cluster.client();

  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final AtomicLong acknowledged = new AtomicLong();
  private final Set<Long> evictions = ConcurrentHashMap.newKeySet();
  private final AtomicLong listed = new AtomicLong();

  private RemoteNetwork network;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(2);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aListingAnswersLookupsUntilTheDirectoryChanges() {
    List<String> files = fill("/listed");
    writer.snapshots().create("/listed", "s");
    try (LeaseFs reader = caching(100)) {
      assertThat(reader.list("/listed", "", 100)).isEqualTo(writer.list("/listed", "", 100));
      assertThat(calls).containsExactly("cacheLookup", "cacheList");
      calls.clear();
      assertThat(reader.list("/listed", "f12", 3)).isEqualTo(writer.list("/listed", "f12", 3));
      files.forEach(file -> assertThat(reader.stat(file)).isEqualTo(writer.stat(file)));
      assertThat(reader.exists("/listed/missing")).isFalse();
      assertThat(calls).isEmpty();
      assertThat(reader.exists("/listed/.snapshot")).isTrue();

      writer.setMode(files.get(3), 0600);
      assertThat(reader.list("/listed", "", 100)).isEqualTo(writer.list("/listed", "", 100));
      writer.mkdir("/listed/missing");
      assertThat(reader.exists("/listed/missing")).isTrue();
      assertThat(reader.list("/listed", "", 100)).isEqualTo(writer.list("/listed", "", 100));
      assertThat(reader.list(files.get(0), "", 100)).containsExactly(writer.stat(files.get(0)));
    }
  }

  @Test
  void lookingUpEntriesOneByOneFetchesTheListing() {
    List<String> files = fill("/walked");
    try (LeaseFs reader = caching(100)) {
      assertThat(reader.exists("/walked")).isTrue();
      files.forEach(file -> assertThat(reader.stat(file)).isEqualTo(writer.stat(file)));
      assertThat(calls).containsExactly("cacheLookup", "cacheLookup", "cacheLookup", "cacheList");
    }
  }

  @Test
  void aDirectoryThatWouldFloodTheCacheIsNotLeased() {
    fill("/large");
    try (LeaseFs reader = caching(FILES)) {
      assertThat(reader.list("/large", "", 100)).hasSize(FILES);
      assertThat(calls).containsExactly("cacheLookup", "list");
    }
  }

  /** The cache is full after a third of the entries, so each further lease evicts another. */
  @Test
  void aDirectoryThatExceedsTheCacheTakesFewRequestsForEachEntry() {
    List<String> files = IntStream.range(1_000, 4_000).mapToObj(i -> "/huge/f" + i).toList();
    writer.mkdir("/huge");
    try (BulkWriter bulk = writer.bulkWriter()) {
      files.forEach(
          file -> Futures.ignore(bulk.put(file, ByteBuffer.allocate(0), CreateOptions.DEFAULT)));
    }

    walk(files);
    assertThat(calls).as("requests in the order of the listing").hasSizeLessThan(files.size() / 10);

    List<String> backwards = files.reversed().subList(0, 1_500);
    walk(backwards);
    assertThat(calls).doesNotContain("cacheList").hasSizeLessThan(backwards.size() + 100);
    assertThat(evictions).as("rounds of evictions").hasSizeBetween(1, backwards.size() / 20);

    walk(IntStream.range(0, 100).mapToObj(i -> files.get(30 * i)).toList());
    assertThat(listed).as("entries fetched for a walk that skips most").hasValueLessThan(250);
  }

  /** Looks up each file after its directory, as a mount does. */
  private void walk(List<String> files) {
    calls.clear();
    evictions.clear();
    listed.set(0);
    try (LeaseFs reader = caching(1_024)) {
      for (String file : files) {
        assertThat(reader.exists("/huge")).isTrue();
        assertThat(reader.stat(file).path().text()).isEqualTo(file);
      }
    }
  }

  @Test
  void aListingOfSeveralPagesIsCachedWhole() {
    fill("/paged");
    List<FileStatus> all = writer.list("/paged", "", 100);
    try (LeaseFs reader = caching(100)) {
      assertThat(reader.list("/paged", "f20", 3)).isEqualTo(all.subList(11, 14));
      assertThat(reader.list("/paged", "", 8)).isEqualTo(all.subList(0, 8));
      assertThat(reader.list("/paged", "f14", 8)).isEqualTo(all.subList(5, 13));
      assertThat(reader.list("/paged", "f22", 8)).isEqualTo(all.subList(13, FILES));
      calls.clear();
      assertThat(reader.list("/paged", "", 100)).isEqualTo(all);
      assertThat(reader.exists("/paged/missing")).isFalse();
      assertThat(calls).isEmpty();
    }
  }

  @Test
  void filesThatAreReadInOrderArriveInOneBatchAndAreNeverStale() throws IOException {
    List<String> files = fill("/read");
    try (LeaseFs reader = caching(100)) {
      for (var location : writer.layout(files.get(0)).chunks().getFirst().locations()) {
        new Waiting("direct reads", 20_000_000_000L)
            .until(() -> network.directReads().isOffered(location.address()));
      }
      assertThat(reader.list("/read", "", 100)).hasSize(FILES);
      calls.clear();
      for (String file : List.of(files.get(15), files.get(8), files.get(0))) {
        assertThat(content(reader, file)).isEqualTo(file);
      }
      assertThat(calls).doesNotContain("readBatch", "cacheLookup");

      // A server that is slow to answer ends a batch, and the next file starts another.
      for (String file : files.subList(1, 10)) {
        assertThat(content(reader, file)).isEqualTo(file);
      }
      assertThat(calls).contains("readBatch").doesNotContain("cacheLookup");
      calls.clear();
      assertThat(content(reader, files.get(10))).isEqualTo(files.get(10));
      assertThat(calls).isEmpty();

      try (var channel = writer.newByteChannel(files.get(11))) {
        channel.write(ByteBuffer.wrap(new byte[] {'#'}));
      }
      writer.rename(files.get(0), files.get(12), true);
      assertThat(content(reader, files.get(11))).isEqualTo("#" + files.get(11).substring(1));
      assertThat(content(reader, files.get(12))).isEqualTo(files.get(0));
    }
  }

  @Test
  void aChangeRevokesOnlyOtherClientsLeasesAndBringsTheNewAttributes() {
    writer.mkdir("/own");
    try (LeaseFs author = caching(100)) {
      String byId = FilePath.ofId(author.stat("/own").id()).text();
      assertThat(author.exists("/own/a")).isFalse();
      calls.clear();
      author.mkdir(byId + "/a");
      assertThat(author.stat("/own/a")).isEqualTo(writer.stat("/own/a"));
      author.setMode("/own/a", 0700);
      assertThat(author.stat("/own/a").mode()).isEqualTo(0700);
      author.rename("/own/a", "/own/b", false);
      assertThat(author.stat("/own/b")).isEqualTo(writer.stat("/own/b"));
      author.delete("/own/b");
      assertThat(
              author.tryAtomically(
                  List.of(new PathChange.Mkdir(false, 0755).at(new FilePath("/own/c")))))
          .isPresent();
      assertThat(author.stat("/own/c")).isEqualTo(writer.stat("/own/c"));
      assertThat(author.stat("/own")).isEqualTo(writer.stat("/own"));
      assertThat(calls).containsOnly("cacheWriteFiles");
      assertThat(acknowledged).hasValue(0);

      assertThatThrownBy(() -> author.delete("/own")).hasMessageContaining("not empty");
      assertThat(author.stat("/own")).isEqualTo(writer.stat("/own"));
      assertThat(author.stat("/own/c").mode()).isEqualTo(0755);
      writer.setMode("/own/c", 0711);
      assertThat(acknowledged).hasValue(1);
      assertThat(author.stat("/own/c").mode()).isEqualTo(0711);
    }
  }

  /** Creates files that hold their own paths. */
  private List<String> fill(String directory) {
    writer.mkdir(directory);
    List<String> files =
        IntStream.range(10, 10 + FILES).mapToObj(i -> directory + "/f" + i).toList();
    try (BulkWriter bulk = writer.bulkWriter()) {
      files.forEach(
          file -> Futures.ignore(bulk.put(file, UTF_8.encode(file), CreateOptions.DEFAULT)));
    }
    return files;
  }

  private static String content(LeaseFs reader, String file) throws IOException {
    try (var in = reader.newInputStream(file)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private LeaseFs caching(int entries) {
    network = new RemoteNetwork(10_000_000_000L, false, Optional.empty());
    return LeaseFs.connect(
        LeaseFsConfig.of(List.of(cluster.masterAddress()))
            .withCache(new CacheOptions("test", entries)),
        recording(Network.class, network));
  }

  private <T> T recording(Class<T> api, Object target) {
    return api.cast(
        Proxy.newProxyInstance(
            api.getClassLoader(),
            new Class<?>[] {api},
            (_, method, arguments) -> {
              String name = method.getName();
              if (name.equals("paced")) {
                return method.invoke(target, arguments);
              }
              if (!BACKGROUND.contains(name) && !name.startsWith("renew")) {
                calls.add(name);
              }
              if (name.equals("renewCacheSession")) {
                acknowledged.set((Long) arguments[1]);
                evictions.add((Long) arguments[1]);
              }
              if (name.equals("cacheList")) {
                listed.addAndGet((Integer) arguments[3]);
              }

              try {
                Object result = method.invoke(target, arguments);
                return api == Network.class && result != null
                    ? recording(method.getReturnType(), result)
                    : result;
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            }));
  }
}
