package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Caching;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Versioning;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.StoredObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(TestGateways.class)
class LeasedReadsTest {
  private final String name = newBucket();
  private final Bucket bucket = new Bucket(name);
  private final ObjectKey key = new ObjectKey(bucket, "dir/key");
  private final CountedReader reader = new CountedReader(TestGateways.cluster.clientConfig());

  @AfterEach
  void close() {
    reader.close();
  }

  @ParameterizedTest
  @CsvSource({"4096, false", "4096, true", "1048576, false", "1048576, true"})
  void onlyTheFirstReadOfAKeyCallsTheMaster(int size, boolean versioned) {
    if (versioned) {
      fs.versions().setState("/" + name, Versioning.State.ENABLED);
    }
    put(name, "dir/key", bytes(size, 1));
    put(name, "dir/second", bytes(size, 2));
    ObjectKey second = new ObjectKey(bucket, "dir/second");
    leaseSettings();

    assertThat(reader.get(key)).isEqualTo(bytes(size, 1));
    StoredObject object = reader.head(second);
    assertThat(reader.takeCalls()).containsExactly("cacheLookup", "cacheLookup");

    put(name, "top", new byte[1]);
    put(name, "dir/third", new byte[1]);
    assertThat(reader.head(key).size()).isEqualTo(size);
    assertThat(reader.get(second)).isEqualTo(bytes(size, 2));
    assertThat(
            reader.get(
                new ObjectKey(bucket, "dir/second", Optional.of(object.status().versionId()))))
        .isEqualTo(bytes(size, 2));
    assertThat(reader.takeCalls()).isEmpty();
  }

  @Test
  void theContentOfASmallObjectIsKeptOnlyAsLongAsItsLease() throws IOException {
    put(name, "dir/key", bytes(4096, 1));
    assertThat(reader.get(key)).isEqualTo(bytes(4096, 1));
    assertThat(reader.chunkReads.getAndSet(0)).isPositive();
    assertThat(reader.get(key)).isEqualTo(bytes(4096, 1));
    assertThat(reader.chunkReads).hasValue(0);

    for (int seed = 2; seed < 5; seed++) {
      try (var channel = fs.newByteChannel("/" + name + "/dir/key")) {
        channel.write(ByteBuffer.wrap(bytes(4096, seed)), 0);
        assertThat(reader.get(key)).isEqualTo(bytes(4096, seed));
      }
      assertThat(reader.get(key)).isEqualTo(bytes(4096, seed));
    }
  }

  @Test
  void aMissingBucketAndAMissingKeyAreLeasedToo() {
    Runnable lookups =
        () -> {
          assertThat(reader.view(new Bucket(name + "-missing")).directory()).isEmpty();
          assertThatThrownBy(() -> reader.head(key)).hasMessageContaining("does not exist");
        };
    lookups.run();
    var _ = reader.takeCalls();
    lookups.run();
    assertThat(reader.takeCalls()).isEmpty();
  }

  @Test
  void aBucketThatWasCreatedAsAParentGetsItsSettingsLeased() {
    Bucket later = new Bucket(name + "-later");
    assertThat(reader.view(later).directory()).isEmpty();
    fs.mkdirs("/" + later.name() + "/dir");
    assertThat(reader.view(later).directory()).isPresent();
    var _ = reader.takeCalls();

    put(later.name(), "key", new byte[1]);

    assertThat(reader.view(later).directory()).isPresent();
    assertThat(reader.takeCalls()).isEmpty();
  }

  @Test
  void aFileThatIsNoUploadHasTheEtagOfItsListingWithoutACall() {
    fs.mkdir("/" + name + "/dir");
    try (FileWriter writer = fs.create("/" + name + "/dir/key")) {
      writer.write(bytes(5000, 1), 0, 5000);
    }
    String listed = s3.listObjectsV2(it -> it.bucket(name)).contents().getFirst().eTag();
    leaseSettings();

    assertThat(reader.head(key).quotedEtag()).isEqualTo(listed);
    assertThat(reader.get(key)).isEqualTo(bytes(5000, 1));
    assertThat(reader.takeCalls()).containsExactly("cacheLookup");
  }

  @Test
  void aChangeOfAKeyInUseReleasesItsLeaseAndLeavesNone() {
    put(name, "dir/key", new byte[1]);
    var _ = reader.head(key);
    var _ = reader.takeCalls();

    reader.client.deleteExpendable("/" + name + "/dir/key");

    assertThat(reader.takeCalls()).containsExactly("cacheWriteFiles");
    assertThat(holders("/" + name + "/dir")).isEmpty();
  }

  @Test
  void aGatewaySeesEveryFinishedChange() {
    for (int round = 0; round < 3; round++) {
      assertFails("NoSuchKey", () -> get(name, "dir/key"));
      for (int size : new int[] {10, 11, 300_000}) {
        String etag = put(name, "dir/key", bytes(size, round));
        assertThat(get(name, "dir/key")).isEqualTo(bytes(size, round));
        assertThat(other.headObject(it -> it.bucket(name).key("dir/key")).eTag()).isEqualTo(etag);
      }
      try (FileWriter writer = fs.appendExclusive("/" + name + "/dir/key")) {
        writer.write(new byte[1], 0, 1);
      }
      assertThat(get(name, "dir/key")).hasSize(300_001);
      fs.rename("/" + name + "/dir", "/" + name + "/moved" + round, false);
    }
  }

  @Test
  void aGatewaySeesEveryChangeOfABucket() {
    put(name, "key", new byte[1]);
    assertThat(get(name, "key")).hasSize(1);

    TestGateways.setPolicy(
        s3,
        name,
        "{'Effect': 'Deny', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/*'}");
    assertFails("AccessDenied", () -> get(name, "key"));
    s3.deleteBucketPolicy(it -> it.bucket(name));
    assertThat(get(name, "key")).hasSize(1);

    assertThat(reader.view(bucket).isVersioned()).isFalse();
    fs.versions().setState("/" + name, Versioning.State.ENABLED);
    assertThat(reader.view(bucket).isVersioned()).isTrue();

    String empty = newBucket();
    assertFails("NoSuchKey", () -> get(empty, "key"));
    s3.deleteBucket(it -> it.bucket(empty));
    assertFails("NoSuchBucket", () -> get(empty, "key"));
    fs.mkdir("/" + empty);
    assertFails("NoSuchKey", () -> get(empty, "key"));
  }

  @Test
  @Tag("slow")
  void aFrozenGatewayLosesItsLeasesBeforeAWriteEnds() {
    put(name, "dir/key", bytes(10, 1));
    reader.frozen = true;
    assertThat(reader.get(key)).isEqualTo(bytes(10, 1));
    assertThat(holders("/" + name + "/dir/key")).hasSize(1);

    put(name, "dir/key", bytes(10, 2));

    assertThat(reader.get(key)).isEqualTo(bytes(10, 2));
  }

  private void leaseSettings() {
    assertThat(reader.view(bucket).directory()).isPresent();
    var _ = reader.takeCalls();
  }

  private static List<Caching.Holder> holders(String path) {
    return LeaseFs.join(fs.admin().cacheHolders(new FilePath(path)));
  }
}
