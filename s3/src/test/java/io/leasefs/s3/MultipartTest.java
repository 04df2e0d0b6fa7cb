package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.store.UploadExpiry;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;

@ExtendWith(TestGateways.class)
class MultipartTest {
  private static final String KEY = "dir/object";
  private static final byte[] FIRST = bytes(5 << 20, 1);
  private static final byte[] LAST = bytes(1000, 2);

  private final String bucket = newBucket();
  private final String id =
      s3.createMultipartUpload(request ->
              request
                  .bucket(bucket)
                  .key(KEY)
                  .metadata(Map.of("a", "b"))
                  .checksumAlgorithm("CRC32")
                  .checksumType("FULL_OBJECT"))
          .uploadId();

  @Test
  void partsFromAnyGatewayBecomeOneFile() {
    CompletedPart replaced = upload(7, bytes(10, 3));
    CompletedPart last = upload(7, LAST);
    CompletedPart first = upload(2, FIRST);
    upload(9, LAST);
    assertThat(s3.listObjectsV2(request -> request.bucket(bucket)).keyCount()).isZero();
    assertFails(
        "InvalidPart", () -> s3.completeMultipartUpload(completion(first, replaced).build()));
    assertFails(
        "InvalidPartOrder", () -> s3.completeMultipartUpload(completion(last, first).build()));
    assertFails(
        "BadDigest",
        () ->
            s3.completeMultipartUpload(completion(first, last).checksumCRC32("AAAAAA==").build()));

    var completed = s3.completeMultipartUpload(completion(first, last).build());

    byte[] whole = Bytes.concat(FIRST, LAST);
    assertThat(Arrays.equals(get(bucket, KEY), whole)).isTrue();
    assertThat(completed.checksumCRC32())
        .isEqualTo(
            Base64.getEncoder().encodeToString(ChecksumAlgorithm.CRC32.newDigest().digest(whole)));
    var head = s3.headObject(request -> request.bucket(bucket).key(KEY));
    assertThat(head.eTag()).isEqualTo(completed.eTag()).endsWith("-2\"");
    assertThat(head.metadata()).isEqualTo(Map.of("a", "b"));
    assertThat(
            s3.getObjectAsBytes(request -> request.bucket(bucket).key(KEY).partNumber(2))
                .asByteArray())
        .isEqualTo(LAST);
    assertThat(other.completeMultipartUpload(completion(first, last).build()).eTag())
        .isEqualTo(completed.eTag());
    assertThat(entries(bucket)).isEqualTo(1);
  }

  @Test
  void uploadsAndCopiesGetTheFileDefaultsOfTheirDirectory() {
    String target = newBucket();
    var defaults = new FileDefaults(0, 3 << 20, Durability.SYNCED);
    fs.setFileDefaults("/" + target, defaults);
    put(bucket, "source", LAST);
    put(target, "a/small", LAST);
    put(target, "b/large", FIRST);
    s3.copyObject(to ->
        to.sourceBucket(bucket)
            .sourceKey("source")
            .destinationBucket(target)
            .destinationKey("copy"));
    String upload = s3.createMultipartUpload(to -> to.bucket(target).key("c/parts")).uploadId();
    CompletedPart first = uploadPart(target, upload, 1, FIRST);
    // The parts can be joined even if a recursive change reaches the upload's directory.
    fs.entries("/" + target)
        .forEach(entry -> {
          if (entry.isDirectory()) {
            fs.setFileDefaults(entry.path().text(), FileDefaults.NONE.withChunkBytes(3 << 20));
          }
        });
    CompletedPart last = uploadPart(target, upload, 2, LAST);
    s3.completeMultipartUpload(to ->
        to.bucket(target)
            .key("c/parts")
            .uploadId(upload)
            .multipartUpload(all -> all.parts(first, last)));

    for (String key : List.of("a/small", "b/large", "copy", "c/parts")) {
      FileStatus file = fs.stat("/" + target + "/" + key);
      assertThat(new FileDefaults(0, file.chunkBytes(), file.durability()))
          .as(key)
          .isEqualTo(defaults);
    }
  }

  private static CompletedPart uploadPart(
      String bucket, String upload, int number, byte[] content) {
    var stored =
        s3.uploadPart(
            to -> to.bucket(bucket).key("c/parts").uploadId(upload).partNumber(number),
            RequestBody.fromBytes(content));
    return CompletedPart.builder().partNumber(number).eTag(stored.eTag()).build();
  }

  @Test
  void completionResumesAfterThePartsHaveBeenJoined() {
    CompletedPart only = upload(1, LAST);
    put(bucket, KEY + "/obstacle", new byte[1]);
    assertFails("KeyConflict", () -> s3.completeMultipartUpload(completion(only).build()));
    s3.deleteObject(request -> request.bucket(bucket).key(KEY + "/obstacle"));

    other.completeMultipartUpload(completion(only).build());

    assertThat(get(bucket, KEY)).isEqualTo(LAST);
  }

  @Test
  void aFailedConditionKeepsThePartsAndTheOldObject() {
    CompletedPart only = upload(1, LAST);
    put(bucket, KEY, new byte[1]);
    assertFails(
        "PreconditionFailed",
        () -> s3.completeMultipartUpload(completion(only).ifNoneMatch("*").build()));
    assertThat(get(bucket, KEY)).hasSize(1);
    assertThat(s3.listParts(request -> request.bucket(bucket).key(KEY).uploadId(id)).parts())
        .hasSize(1);
  }

  @Test
  void onlyIdleUploadsExpire() {
    upload(1, LAST);
    UploadExpiry.run(fs, Instant.now().minus(Duration.ofHours(1)));
    assertThat(s3.listMultipartUploads(request -> request.bucket(bucket)).uploads()).hasSize(1);

    UploadExpiry.run(fs, Instant.now().plus(Duration.ofHours(1)));

    assertThat(entries(bucket)).isZero();
    assertFails("NoSuchUpload", () -> upload(2, LAST));
  }

  private CompletedPart upload(int number, byte[] content) {
    var part =
        (number % 2 == 0 ? s3 : other)
            .uploadPart(
                request -> request.bucket(bucket).key(KEY).uploadId(id).partNumber(number),
                RequestBody.fromBytes(content));
    return CompletedPart.builder()
        .partNumber(number)
        .eTag(part.eTag())
        .checksumCRC32(part.checksumCRC32())
        .build();
  }

  private CompleteMultipartUploadRequest.Builder completion(CompletedPart... parts) {
    return CompleteMultipartUploadRequest.builder()
        .bucket(bucket)
        .key(KEY)
        .uploadId(id)
        .multipartUpload(upload -> upload.parts(parts));
  }
}
