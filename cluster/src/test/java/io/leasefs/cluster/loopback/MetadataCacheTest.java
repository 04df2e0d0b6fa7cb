package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.cli.command.Waiting;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.CacheStatistics;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The metadata cache through the public API, over gRPC. */
class MetadataCacheTest {
  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs writer = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(2);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void everyChangeIsVisibleAtOnce() throws IOException {
    try (LeaseFs reader = caching(100)) {
      assertThat(reader.exists("/a/f")).isFalse();
      assertThat(reader.exists("/a/f")).isFalse();
      assertThat(reader.cacheStatistics()).isEqualTo(new CacheStatistics(1, 1, 1));
      writer.mkdir("/a");
      try (var out = writer.newOutputStream("/a/f")) {
        out.write('x');
      }
      assertCaches(reader, "/a/f", "x");
      try (var out = writer.newAppendStream("/a/f")) {
        out.write('y');
        out.flush();
        assertThat(reader.stat("/a/f").lengthBytes()).isEqualTo(2);
      }
      assertCaches(reader, "/a/f", "xy");
      try (var channel = writer.newByteChannel("/a/f")) {
        channel.position(1).write(ByteBuffer.wrap(new byte[] {'z', 'z'}));
      }
      assertCaches(reader, "/a/f", "xzz");
      writer.truncate("/a/f", 2);
      assertCaches(reader, "/a/f", "xz");
      writer.rename("/a", "/b", false);
      assertThat(reader.exists("/a/f")).isFalse();
      assertCaches(reader, "/b/f", "xz");
      assertThatThrownBy(() -> reader.open("/b")).hasMessageContaining("is a directory");
      assertThat(cluster.shell().run("why", "/b").mustBe(0).out())
          .contains("web-1 holds 2 cache leases", "'leasefs fsck' checks the files");
      assertThat(cluster.shell().run("lease", "ls").mustBe(0).out())
          .containsPattern("cache +web-1 +held");
      assertThat(cluster.shell().run("lease", "ls", "--json").mustBe(0).out())
          .doesNotContain("web-1");
      reader.delete("/b/f");
      assertThat(reader.find("/b/f")).isEmpty();
      assertThat(reader.stat("/b")).isEqualTo(writer.stat("/b"));
    }
    assertThat(LeaseFs.join(writer.admin().cacheHolders(FilePath.ROOT))).isEmpty();
    cluster.shell().run("why", "/b").mustBe(4);
  }

  @Test
  void operatorsSeeADelegationWithoutRecallingIt() {
    writer.mkdir("/held");
    try (LeaseFs holder = cluster.client()) {
      var delegations = InternalAccess.delegate(holder, "mount-1", /* writeBack= */ false);
      var directory = holder.stat("/held");
      var mkdir = NewEntry.of(new PathChange.Mkdir(/* parents= */ false, 0755));
      new Waiting("a delegation", 20_000_000_000L)
          .until(() -> LeaseFs.join(delegations.create(directory, "a", mkdir)).isPresent());

      assertThat(cluster.shell().run("why", "/held").mustBe(0).out())
          .contains("mount-1 holds the delegation of /held");
      assertThat(cluster.shell().run("lease", "ls", "--clients", "-o", "jsonl").mustBe(0).out())
          .contains("\"path\":\"/held\"", "\"state\":\"held\"");
    }
  }

  @Test
  void theCacheIsBounded() {
    try (LeaseFs reader = caching(5)) {
      for (int i = 0; i < 50; i++) {
        assertThat(reader.exists("/missing" + i)).isFalse();
      }
      assertThat(reader.cacheStatistics().entries()).isLessThanOrEqualTo(10);
    }
  }

  /** Checks the content at once, then reads until the file is answered from the cache. */
  private static void assertCaches(LeaseFs reader, String path, String content) {
    new Waiting("a cached read", 20_000_000_000L)
        .until(() -> {
          long misses = reader.cacheStatistics().misses();
          try (var in = reader.newInputStream(path)) {
            assertThat(in).hasContent(content);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          assertThat(reader.stat(path).lengthBytes()).isEqualTo(content.length());
          return reader.cacheStatistics().misses() == misses;
        });
  }

  private static LeaseFs caching(int entries) {
    return LeaseFs.connect(
        LeaseFsConfig.of(List.of(cluster.masterAddress()))
            .withCache(new CacheOptions("web-1", entries)));
  }
}
