package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.s3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static software.amazon.awssdk.services.s3.model.ServerSideEncryption.AES256;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.ServerSideEncryptionRule;

@ExtendWith(TestGateways.class)
@Tag("slow")
class EncryptionTest {
  private final String bucket = TestGateways.newBucket();

  @Test
  void withoutEncryptedDisksTheRefusalNamesTheSetting() {
    assertThatThrownBy(() -> put(s3, "AES256")).hasMessageContaining("--encrypted-disks");
    assertThatThrownBy(() -> putDefault(s3, "AES256")).hasMessageContaining("--encrypted-disks");
    assertThat(TestGateways.entries(bucket)).isZero();

    TestGateways.put(bucket, "key", new byte[1]);
    assertThat(s3.headObject(it -> it.bucket(bucket).key("key")).serverSideEncryption()).isNull();
  }

  @Test
  void withEncryptedDisksEverythingIsAes256AndNothingElse() {
    try (S3Gateway gateway = TestGateways.startWith(TestGateways.KEY);
        S3Client client = TestGateways.client(gateway, TestGateways.KEY).build()) {
      assertThat(put(client, "AES256").serverSideEncryption()).isEqualTo(AES256);
      assertThat(client.headObject(it -> it.bucket(bucket).key("key")).serverSideEncryption())
          .isEqualTo(AES256);
      putDefault(client, "AES256");
      client.deleteBucketEncryption(it -> it.bucket(bucket));
      assertThat(
              client
                  .getBucketEncryption(it -> it.bucket(bucket))
                  .serverSideEncryptionConfiguration()
                  .rules())
          .extracting(rule -> rule.applyServerSideEncryptionByDefault().sseAlgorithm())
          .containsExactly(AES256);

      assertFails("NotImplemented", () -> put(client, "aws:kms"));
      assertFails("NotImplemented", () -> putDefault(client, "aws:kms"));
      assertFails("InvalidArgument", () -> put(client, "aes256"));
      assertFails(
          "NotImplemented",
          () ->
              client.putObject(
                  it -> it.bucket(bucket).key("key").sseCustomerAlgorithm("AES256"),
                  RequestBody.empty()));
    }
  }

  private PutObjectResponse put(S3Client client, String algorithm) {
    return client.putObject(
        it -> it.bucket(bucket).key("key").serverSideEncryption(algorithm), RequestBody.empty());
  }

  private void putDefault(S3Client client, String algorithm) {
    ServerSideEncryptionRule rule =
        ServerSideEncryptionRule.builder()
            .applyServerSideEncryptionByDefault(it -> it.sseAlgorithm(algorithm))
            .build();
    client.putBucketEncryption(
        it -> it.bucket(bucket).serverSideEncryptionConfiguration(all -> all.rules(rule)));
  }
}
