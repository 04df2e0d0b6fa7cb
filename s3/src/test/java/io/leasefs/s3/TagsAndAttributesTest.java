package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.keys;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectAttributes;
import software.amazon.awssdk.services.s3.model.Tag;
import software.amazon.awssdk.services.s3.model.Tagging;

@ExtendWith(TestGateways.class)
class TagsAndAttributesTest {
  private static final Tagging TEAM =
      Tagging.builder().tagSet(Tag.builder().key("tëam &").value("a=b+").build()).build();

  private final String bucket = newBucket();

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 1_100_000})
  void tagsBelongToOneVersionAndItsCopies(int size) {
    s3.putObject(
        it -> it.bucket(bucket).key("a").tagging(TEAM), RequestBody.fromBytes(bytes(size, 1)));
    for (String directive : List.of("COPY", "REPLACE")) {
      s3.copyObject(it ->
          it.sourceBucket(bucket)
              .sourceKey("a")
              .destinationBucket(bucket)
              .destinationKey(directive)
              .taggingDirective(directive));
    }
    put(bucket, "a", bytes(size, 2));
    assertThat(tags("COPY")).isEqualTo(TEAM.tagSet());
    assertThat(tags("REPLACE")).isEmpty();
    assertThat(tags("a")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"object", "file", "directory/"})
  void taggingKeepsTheEtagAndTheTime(String key) {
    put(bucket, "object", new byte[1]);
    fs.touch("/" + bucket + "/file", CreateOptions.DEFAULT, 0);
    fs.mkdir("/" + bucket + "/directory");
    var before = s3.listObjectsV2(it -> it.bucket(bucket)).contents();

    s3.putObjectTagging(it -> it.bucket(bucket).key(key).tagging(TEAM));
    assertThat(tags(key)).isEqualTo(TEAM.tagSet());
    assertThat(s3.headObject(it -> it.bucket(bucket).key(key)).tagCount()).isEqualTo(1);
    s3.deleteObjectTagging(it -> it.bucket(bucket).key(key));
    assertThat(tags(key)).isEmpty();
    assertThat(s3.listObjectsV2(it -> it.bucket(bucket)).contents()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"discount=5%", "a=1&a=2"})
  void anErrorInTheTaggingHeaderNamesTheHeader(String tags) throws IOException {
    String answer = RawRequest.put("/" + bucket + "/a").header("x-amz-tagging", tags).send("");

    assertThat(answer).contains("InvalidArgument", "x-amz-tagging must");
    assertThat(entries(bucket)).isZero();
  }

  @Test
  void aRequestForOneKeyLeavesItsHardLinksAlone() {
    put(bucket, "a", new byte[1]);
    fs.createLink("/" + bucket + "/b", "/" + bucket + "/a");
    assertThatThrownBy(() -> s3.putObjectTagging(it -> it.bucket(bucket).key("b").tagging(TEAM)))
        .hasMessageContaining("hard links");
    s3.putObject(
        it -> it.bucket(bucket).key("b").tagging(TEAM), RequestBody.fromBytes(new byte[2]));
    assertThat(tags("a")).isEmpty();
    assertThat(s3.headObject(it -> it.bucket(bucket).key("a")).contentLength()).isOne();
  }

  @Test
  void aMultipartObjectHasItsTagsAndTheChecksumsOfItsParts() {
    String id =
        s3.createMultipartUpload(
                it -> it.bucket(bucket).key("a").tagging(TEAM).checksumAlgorithm("CRC32"))
            .uploadId();
    var first =
        s3.uploadPart(
            it -> it.bucket(bucket).key("a").uploadId(id).partNumber(1),
            RequestBody.fromBytes(new byte[5 << 20]));
    var part =
        s3.uploadPart(
            it -> it.bucket(bucket).key("a").uploadId(id).partNumber(2),
            RequestBody.fromString("text"));
    List<CompletedPart> listed =
        List.of(
            CompletedPart.builder().partNumber(1).eTag(first.eTag()).build(),
            CompletedPart.builder().partNumber(2).eTag(part.eTag()).build());
    other.completeMultipartUpload(
        it -> it.bucket(bucket).key("a").uploadId(id).multipartUpload(list -> list.parts(listed)));

    var attributes =
        s3.getObjectAttributes(
            it -> it.bucket(bucket).key("a").objectAttributes(ObjectAttributes.knownValues()));
    assertThat(attributes.objectSize()).isEqualTo((5 << 20) + 4);
    assertThat(attributes.objectParts().parts())
        .extracting(it -> it.size() + " " + it.checksumCRC32())
        .containsExactly((5 << 20) + " " + first.checksumCRC32(), "4 " + part.checksumCRC32());
    assertThat(
            s3.headObject(it -> it.bucket(bucket).key("a").partNumber(2).checksumMode("ENABLED"))
                .checksumCRC32())
        .isEqualTo(part.checksumCRC32());
    assertThat(tags("a")).isEqualTo(TEAM.tagSet());
  }

  @Test
  void aBucketKeepsItsTagsUntilItIsDeleted() {
    s3.putBucketTagging(it -> it.bucket(bucket).tagging(TEAM));
    assertThat(other.getBucketTagging(it -> it.bucket(bucket)).tagSet()).isEqualTo(TEAM.tagSet());
    s3.deleteBucket(it -> it.bucket(bucket));
    s3.createBucket(it -> it.bucket(bucket));
    assertFails("NoSuchTagSet", () -> other.getBucketTagging(it -> it.bucket(bucket)));
  }

  @Test
  void aConditionalDeleteRemovesOnlyWhatItDescribes() {
    String directory = put(bucket, "dir/", new byte[0]);
    String etag = put(bucket, "dir/a", new byte[1]);
    assertFails(
        "PreconditionFailed",
        () -> s3.deleteObject(it -> it.bucket(bucket).key("dir/a").ifMatch(directory)));
    assertFails(
        "PreconditionFailed",
        () -> s3.deleteObject(it -> it.bucket(bucket).key("dir/a").ifMatchSize(2L)));
    s3.deleteObject(it -> it.bucket(bucket).key("dir/").ifMatch(directory));
    assertThat(keys(bucket, "")).containsExactly("dir/a");
    s3.deleteObject(it -> it.bucket(bucket).key("dir/a").ifMatch(etag).ifMatchSize(1L));
    assertThat(entries(bucket)).isZero();
  }

  private List<Tag> tags(String key) {
    return other.getObjectTagging(it -> it.bucket(bucket).key(key)).tagSet();
  }
}
