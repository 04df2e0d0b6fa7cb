package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.setPolicy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasefs.common.model.Quota;
import io.leasefs.s3.access.KeyLimits;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectAttributes;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** What data tools ask about a limited key's directory, and about the directories above it. */
@ExtendWith(TestGateways.class)
class OwnDirectoryTest {
  private static final String OWN = "teams/red";

  private final String bucket = TestGateways.newBucket();
  private final AccessKey writerKey = key("writer", "write=" + bucket + "/" + OWN);
  private final AccessKey readerKey = key("reader", "read=" + bucket + "/" + OWN);
  private final AccessKey invitedKey = key("invited", "policy");
  private final S3Gateway gateway =
      TestGateways.startWith(TestGateways.KEY, writerKey, readerKey, invitedKey);
  private final S3Client owner = TestGateways.client(gateway, TestGateways.KEY).build();
  private final S3Client writer = TestGateways.client(gateway, writerKey).build();
  private final S3Client reader = TestGateways.client(gateway, readerKey).build();
  private final S3Client invited = TestGateways.client(gateway, invitedKey).build();

  @AfterEach
  void stop() {
    List.of(owner, writer, reader, invited).forEach(S3Client::close);
    gateway.close();
  }

  @Test
  void theNameOfTheDirectoryIsNoObjectWhateverIsThere() {
    assertNoObject(reader);
    put(bucket, OWN, new byte[1]);
    assertNoObject(reader);
    assertFails(
        "NoSuchKey",
        () ->
            writer.copyObject(it ->
                it.sourceBucket(bucket)
                    .sourceKey(OWN)
                    .destinationBucket(bucket)
                    .destinationKey(OWN + "/copy")));

    writer.deleteObject(it -> it.bucket(bucket).key(OWN));
    assertThat(deleteErrors(writer, bucket, OWN)).isEmpty();
    assertThat(deleteErrors(reader, bucket, OWN)).containsExactly("AccessDenied");
    assertFails("AccessDenied", () -> store(writer, OWN, ""));
    assertThat(fs.stat("/" + bucket + "/" + OWN).lengthBytes()).isEqualTo(1);
    for (String other : List.of("teams", "teams/re", "teams/redder", "teams/blue")) {
      assertFails("AccessDenied", () -> reader.getObject(it -> it.bucket(bucket).key(other)));
    }
  }

  @Test
  void policiesGiveAndTakeTheSameAnswer() {
    setPolicy(
        owner,
        bucket,
        """
        {'Effect': 'Allow', 'Principal': {'AWS': 'invited'}, 'Action': '*',
         'Resource': 'ARN/teams/red/*'},
        {'Effect': 'Deny', 'Principal': {'AWS': 'reader'}, 'Action': '*', 'Resource': 'ARN/*'}\
        """);

    assertNoObject(invited);
    assertFails("AccessDenied", () -> reader.getObject(it -> it.bucket(bucket).key(OWN)));
    assertFails("AccessDenied", () -> store(invited, "other/", ""));
  }

  @Test
  void aWriterMayPutTheDirectoriesAboveItsOwnWithoutEffect() {
    store(writer, "teams/", "");
    assertThat(fs.entries("/" + bucket)).isEmpty();

    owner.putObject(
        it -> it.bucket(bucket).key("teams/").contentType("text/kept"), RequestBody.empty());
    store(writer, "teams/", "");
    assertThat(owner.headObject(it -> it.bucket(bucket).key("teams/")).contentType())
        .isEqualTo("text/kept");

    assertFails("AccessDenied", () -> store(writer, "teams/", "content"));
    assertFails("AccessDenied", () -> store(writer, "teams/blue/", ""));
    assertFails("AccessDenied", () -> store(reader, "teams/", ""));
    assertFails("AccessDenied", () -> writer.deleteObject(it -> it.bucket(bucket).key("teams/")));
  }

  @Test
  void aForeignBucketAnswersLikeAMissingOne() {
    String foreign = TestGateways.newBucket();
    for (S3Client client : List.of(writer, invited)) {
      List<Consumer<String>> requests =
          List.of(
              name -> deleteErrors(client, name, "a"),
              name -> client.listObjectsV2(it -> it.bucket(name).expectedBucketOwner("guess")),
              name ->
                  client.copyObject(it ->
                      it.sourceBucket(name)
                          .sourceKey("a")
                          .expectedSourceBucketOwner("guess")
                          .destinationBucket(bucket)
                          .destinationKey(OWN + "/a")));
      for (Consumer<String> request : requests) {
        assertFails("AccessDenied", () -> request.accept(foreign));
        assertThat(message(() -> request.accept(foreign)))
            .isEqualTo(message(() -> request.accept("never-created")));
      }
    }
  }

  @Test
  void onlyItsOwnQuotaIsDescribed() {
    store(writer, OWN + "/a", "12345");
    fs.setQuota("/" + bucket, new Quota(7, Quota.UNLIMITED));
    List<String> contents = List.of("12345", "1".repeat(2 << 20));
    for (String content : contents) {
      assertThat(message(() -> store(writer, OWN + "/b", content)))
          .isEqualTo("The quota of the key's directory, or of one above it, is exceeded.");
    }

    fs.setQuota("/" + bucket + "/" + OWN, new Quota(6, Quota.UNLIMITED));
    for (String content : contents) {
      assertThat(message(() -> store(writer, OWN + "/b", content))).contains("of 6 bytes");
    }
  }

  private void assertNoObject(S3Client client) {
    assertThatThrownBy(() -> client.headObject(it -> it.bucket(bucket).key(OWN)))
        .hasMessageContaining("Status Code: 404");
    assertFails("NoSuchKey", () -> client.getObject(it -> it.bucket(bucket).key(OWN)));
    assertFails("NoSuchKey", () -> client.getObjectTagging(it -> it.bucket(bucket).key(OWN)));
    assertFails("NoSuchKey", () -> client.getObjectAcl(it -> it.bucket(bucket).key(OWN)));
    assertFails(
        "NoSuchKey",
        () ->
            client.getObjectAttributes(
                it -> it.bucket(bucket).key(OWN).objectAttributes(ObjectAttributes.E_TAG)));
  }

  private void store(S3Client client, String key, String content) {
    client.putObject(it -> it.bucket(bucket).key(key), RequestBody.fromString(content));
  }

  private static List<String> deleteErrors(S3Client client, String name, String key) {
    ObjectIdentifier object = ObjectIdentifier.builder().key(key).build();
    return client
        .deleteObjects(it -> it.bucket(name).delete(all -> all.objects(object)))
        .errors()
        .stream()
        .map(error -> error.code())
        .toList();
  }

  private static String message(Runnable request) {
    return catchThrowableOfType(S3Exception.class, request::run).awsErrorDetails().errorMessage();
  }

  static AccessKey key(String id, String limits) {
    return new AccessKey(
        id, "secret-" + id, Optional.empty(), Optional.of(KeyLimits.parse(limits)));
  }
}
