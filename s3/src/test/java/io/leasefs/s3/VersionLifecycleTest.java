package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.s3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.lifecycle.ExpiryPass;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.Expirations;
import io.leasefs.s3.store.ObjectStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;

@ExtendWith(TestGateways.class)
class VersionLifecycleTest {
  private static final long FAR_FUTURE = Long.MAX_VALUE;
  private static final String OLD =
      "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>";
  private static final String MARKERS =
      "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>";

  private final VersionedBucket bucket = VersionedBucket.enabled();
  private final String root = "/" + bucket.name();

  @Test
  void anExpiredObjectGetsAMarkerThatStaysWhileItHidesAVersion() {
    String id = bucket.put("a/key", "one");
    String rule = "<Expiration><Days>1</Days></Expiration>";

    assertThat(run(rule, FAR_FUTURE)).isZero();
    assertThat(entries(bucket.name())).isZero();
    assertThat(bucket.ids()).hasSize(2).startsWith(id);

    bucket.delete("a/key", id);
    assertThat(run(rule, System.currentTimeMillis())).isZero();
    assertThat(run(rule, FAR_FUTURE)).isEqualTo(1);
    assertThat(bucket.ids()).isEmpty();
  }

  @Test
  void oldVersionsExpireAndThenTheirMarker() {
    String current =
        Stream.of("1", "2").map(content -> bucket.put("kept", content)).toList().getLast();
    bucket.put("gone", "1");
    String marker = bucket.delete("gone", null);

    assertThat(run(OLD + MARKERS, System.currentTimeMillis())).isZero();
    assertThat(run(OLD, FAR_FUTURE)).isEqualTo(2);
    assertThat(run(OLD, FAR_FUTURE)).isZero();
    assertThat(bucket.ids()).containsExactly(current, marker);
    assertThat(run(MARKERS, FAR_FUTURE)).isEqualTo(1);
    assertThat(bucket.ids()).containsExactly(current);
  }

  @Test
  void theNewestOldVersionsAreKeptAcrossSteps() {
    try (BulkWriter bulk = fs.bulkWriter()) {
      IntStream.range(0, 1010)
          .mapToObj(_ ->
              bulk.put(
                  root + "/key",
                  ByteBuffer.allocate(0),
                  CreateOptions.DEFAULT,
                  true,
                  Optional.empty(),
                  PublishOptions.NONE))
          .toList()
          .forEach(LeaseFs::join);
    }
    String rule =
        "<NoncurrentVersionExpiration><NewerNoncurrentVersions>%d</NewerNoncurrentVersions></NoncurrentVersionExpiration>";
    List<String> newest = bucket.ids();

    assertThat(run(rule.formatted(1004), FAR_FUTURE)).isEqualTo(5);
    assertThat(run(rule.formatted(998), FAR_FUTURE)).isEqualTo(6);
    assertThat(bucket.ids()).isEqualTo(newest.subList(0, 999));
  }

  @Test
  void aFilterTestsTheTagsOfEachVersion() {
    String untagged = bucket.put("key", "1");
    s3.putObject(it -> it.bucket(bucket.name()).key("key").tagging("k=v"), RequestBody.empty());
    String current = bucket.put("key", "3");

    assertThat(run("<Filter><Tag><Key>k</Key><Value>v</Value></Tag></Filter>" + OLD, FAR_FUTURE))
        .isEqualTo(1);
    assertThat(bucket.ids()).containsExactly(current, untagged);
  }

  @Test
  void theMasterKeepsAVersionThatHasBecomeCurrent() {
    String id = bucket.put("key", "1");
    String marker = bucket.delete("key", null);
    Expirations expirations = expirations();
    List<Expirations.Listed> listed = expirations.versions("", "", Optional.empty(), 10);

    assertThat(expirations.deleteOld(expired(listed.getFirst()))).isEmpty();
    bucket.delete("key", marker);
    assertThat(expirations.deleteOld(expired(listed.getLast()))).isEmpty();
    assertThat(bucket.ids()).containsExactly(id);
  }

  @Test
  void theMasterKeepsAVersionThatWasPromotedAndReplacedAgain() {
    String id = bucket.put("key", "1");
    String second = bucket.put("key", "2");
    Expirations expirations = expirations();
    List<Expirations.Listed> listed = expirations.versions("", "", Optional.empty(), 10);

    bucket.delete("key", second);
    String third = bucket.put("key", "3");
    assertThat(expirations.deleteOld(expired(listed.getLast()))).isEmpty();
    assertThat(bucket.ids()).containsExactly(third, id);
  }

  @Test
  void aLockedVersionStaysUntilItIsReleased() {
    fs.versions().enableLock(root, Optional.empty());
    bucket.put("key", "1");
    Optional<VersionId> held = Optional.of(VersionId.parse(bucket.put("key", "2")));
    fs.versions().setLegalHold(root + "/key", held, true);
    String current = bucket.put("key", "3");

    assertThat(run(OLD, FAR_FUTURE)).isEqualTo(1);
    assertThat(bucket.ids()).containsExactly(current, held.get().text());
    fs.versions().setLegalHold(root + "/key", held, false);
    assertThat(run(OLD, FAR_FUTURE)).isEqualTo(1);
  }

  @Test
  void theVersionsThatARenamedDirectoryLeavesExpire() {
    bucket.put("from/key", "1");
    String current = bucket.put("from/key", "2");
    fs.rename(root + "/from", root + "/to", false);

    assertThat(run(OLD + MARKERS, FAR_FUTURE)).isEqualTo(1);
    assertThat(bucket.ids()).containsExactly(current);
  }

  private static List<Expirations.Expired> expired(Expirations.Listed listed) {
    return List.of(new Expirations.Expired(listed.version(), 0));
  }

  private Expirations expirations() {
    return new ObjectStore(fs, "", false).expirations(fs.stat(root));
  }

  /** Runs a whole pass, and returns how many versions and markers it has deleted. */
  private int run(String rule, long nowMillis) {
    String document =
        "<LifecycleConfiguration><Rule><Status>Enabled</Status>"
            + rule
            + "</Rule></LifecycleConfiguration>";
    ExpiryPass pass = new ExpiryPass(expirations(), LifecycleRules.parse(document.getBytes(UTF_8)));
    int deleted = 0;
    while (!pass.isDone()) {
      deleted += pass.step(nowMillis).versions();
    }
    return deleted;
  }
}
