package io.leasefs.s3.api;

import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import java.util.List;

/**
 * Answers requests for server-side encryption. LeaseFS encrypts nothing itself. If the disks are
 * encrypted, so is every object of every bucket, as at Amazon, and there is nothing to store.
 *
 * @param ofDisks whether the operator has declared the disks encrypted
 */
public record Encryption(boolean ofDisks) {
  private static final String HEADER = "x-amz-server-side-encryption";
  private static final String AES256 = "AES256";
  private static final String ROOT = "ServerSideEncryptionConfiguration";
  private static final String DEFAULT = "ApplyServerSideEncryptionByDefault";

  /** Fails unless the encryption that a request asks for is the one that its object will have. */
  void check(Operation operation, S3Request request) {
    String algorithm = request.header(HEADER).orElse(null);
    if (algorithm == null) {
      return;
    }
    if (operation == Operation.GET_OBJECT || operation == Operation.HEAD_OBJECT) {
      throw S3Error.INVALID_ARGUMENT.exception("A read cannot have the header " + HEADER + ".");
    }
    if (!request.headersUnder(HEADER + "-customer-").isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.exception(HEADER + " cannot be used with your own key.");
    }
    check(algorithm, request.header(HEADER + "-aws-kms-key-id").isPresent());
  }

  private void check(String algorithm, boolean namesKey) {
    if (algorithm.startsWith("aws:")) {
      throw S3Error.NOT_IMPLEMENTED.exception("Encryption with a key service is not implemented.");
    }
    if (!algorithm.equals(AES256) || namesKey) {
      throw S3Error.INVALID_ARGUMENT.exception("The encryption must be AES256, without a key id.");
    }
    requireDisks();
  }

  private void requireDisks() {
    if (!ofDisks) {
      throw S3Error.NOT_IMPLEMENTED.exception(
          "LeaseFS does not encrypt data itself. If the cluster's disks are encrypted, start the"
              + " gateway with --encrypted-disks.");
    }
  }

  /** Adds the header to the answer of an operation that stores or reads an object's content. */
  S3Response describe(Operation operation, S3Response response) {
    return switch (operation) {
      case GET_OBJECT,
          HEAD_OBJECT,
          PUT_OBJECT,
          COPY_OBJECT,
          CREATE_MULTIPART_UPLOAD,
          UPLOAD_PART,
          UPLOAD_PART_COPY,
          COMPLETE_MULTIPART_UPLOAD ->
          ofDisks ? response.header(HEADER, AES256) : response;
      default -> response;
    };
  }

  S3Response getDefault(S3Call call) {
    if (!ofDisks) {
      throw DefaultSettings.absent(
          call, S3Error.SERVER_SIDE_ENCRYPTION_CONFIGURATION_NOT_FOUND_ERROR);
    }
    call.store().buckets().require(call.bucket());
    return S3Response.of(
        new XmlWriter(ROOT)
            .begin("Rule")
            .begin(DEFAULT)
            .add("SSEAlgorithm", AES256)
            .end()
            .add("BucketKeyEnabled", false));
  }

  /** Accepts only the default that every bucket has. */
  S3Response putDefault(S3Call call) {
    call.store().buckets().require(call.bucket());
    requireDisks();
    List<XmlElement> rules = RequestContent.xml(call, ROOT).only("Rule").children();
    if (rules.size() != 1) {
      throw XmlElement.malformed(ROOT + " must have one Rule");
    }
    rules
        .getFirst()
        .only(DEFAULT, "BucketKeyEnabled", "BlockedEncryptionTypes")
        .child(DEFAULT)
        .map(rule -> rule.onlyValues("SSEAlgorithm", "KMSMasterKeyID"))
        .ifPresent(
            rule -> check(rule.require("SSEAlgorithm"), rule.find("KMSMasterKeyID").isPresent()));
    return S3Response.ok();
  }

  /** As at Amazon, the bucket is then still encrypted by default. */
  S3Response deleteDefault(S3Call call) {
    call.store().buckets().require(call.bucket());
    return S3Response.noContent();
  }
}
