package io.leasefs.s3.api;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.StoredObject;

/**
 * Answers reads of settings that the gateway does not store as Amazon does if they were never set.
 */
final class DefaultSettings {
  private DefaultSettings() {}

  /** The owner has full control, as in a bucket whose ACLs are disabled. */
  static S3Response acl(FileStatus status) {
    XmlWriter xml = Owners.add(new XmlWriter("AccessControlPolicy"), "Owner", status.owner());
    xml.begin("AccessControlList").begin("Grant").beginTyped("Grantee", "CanonicalUser");
    return S3Response.of(
        Owners.describe(xml, status.owner()).end().add("Permission", "FULL_CONTROL"));
  }

  static S3Response objectAcl(S3Call call) {
    StoredObject object = call.store().stat(call.key());
    return VersionOperations.withVersion(acl(object.status()), call, object);
  }

  static S3Response empty(S3Call call, String root) {
    return ofBucket(call, new XmlWriter(root));
  }

  /** Lists no configurations, or fails if the request asks for one by its id. */
  static S3Response emptyList(S3Call call, String root) {
    if (call.request().parameter("id").isPresent()) {
      throw absent(call, S3Error.NO_SUCH_CONFIGURATION);
    }
    return ofBucket(call, new XmlWriter(root).add("IsTruncated", false));
  }

  static S3Response requestPayment(S3Call call) {
    return ofBucket(call, new XmlWriter("RequestPaymentConfiguration").add("Payer", "BucketOwner"));
  }

  static S3Exception absent(S3Call call, S3Error error) {
    call.store().buckets().require(call.bucket());
    return error
        .exception("The bucket does not have this setting.")
        .with("BucketName", call.bucket().name());
  }

  static S3Exception noAcls(S3Call call) {
    call.store().buckets().require(call.bucket());
    return UnsupportedHeaders.noAcls(S3Error.ACCESS_CONTROL_LIST_NOT_SUPPORTED);
  }

  private static S3Response ofBucket(S3Call call, XmlWriter document) {
    call.store().buckets().require(call.bucket());
    return S3Response.of(document);
  }
}
