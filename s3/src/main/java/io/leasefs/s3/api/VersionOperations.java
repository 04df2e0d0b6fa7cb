package io.leasefs.s3.api;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.StoredObject;
import java.util.Optional;

/** A bucket's versioning state, and the version ids of requests and responses. */
final class VersionOperations {
  private static final String ROOT = "VersioningConfiguration";

  private VersionOperations() {}

  static S3Response getState(S3Call call) {
    String status =
        switch (call.store().buckets().require(call.bucket()).versioning().state()) {
          case OFF -> "";
          case ENABLED -> "Enabled";
          case SUSPENDED -> "Suspended";
        };
    return S3Response.of(new XmlWriter(ROOT).addIfSet("Status", status));
  }

  static S3Response putState(S3Call call) {
    XmlElement xml = RequestContent.xml(call, ROOT).only("Status", "MfaDelete");
    if (!xml.value("MfaDelete").orElse("Disabled").equals("Disabled")) {
      throw S3Error.NOT_IMPLEMENTED.exception("MFA delete is not implemented. Use object lock.");
    }
    Versioning.State state =
        switch (xml.value("Status").orElse("")) {
          case "Enabled" -> Versioning.State.ENABLED;
          case "Suspended" -> Versioning.State.SUSPENDED;
          default -> throw XmlElement.malformed("the Status must be Enabled or Suspended");
        };
    call.store().buckets().setVersioning(call.bucket(), state);
    return S3Response.ok();
  }

  /** Returns the key of a request that is about an object. */
  static ObjectKey key(S3Request request, Authorizer access) {
    return key(new Bucket(request.bucket()), request.key(), request.parameter("versionId"), access);
  }

  /** Without versioning, the version "null" is another name for the current object. */
  static ObjectKey key(Bucket bucket, String text, Optional<String> version, Authorizer access) {
    return new ObjectKey(
        bucket,
        text,
        version
            .map(VersionOperations::parse)
            .filter(id -> !id.equals(VersionId.NULL) || access.view(bucket).isVersioned()));
  }

  static VersionId parse(String text) {
    return Tolerated.get(() -> VersionId.parse(text), ErrorCode.INVALID_ARGUMENT)
        .orElseThrow(() -> S3Error.INVALID_ARGUMENT.exception("The version id is not valid."));
  }

  /** Names the version that a request has read or changed, if its bucket is versioned. */
  static S3Response withVersion(S3Response response, S3Call call, StoredObject object) {
    return withId(response, S3Response.VERSION_ID, call, call.key(), object);
  }

  /** Like {@link #withVersion}, for the source of a copy. */
  static S3Response withSourceVersion(S3Response response, S3Call call, StoredObject source) {
    return withId(response, CopySource.HEADER + "-version-id", call, CopySource.key(call), source);
  }

  private static S3Response withId(
      S3Response response, String header, S3Call call, ObjectKey key, StoredObject object) {
    return call.access().view(key.bucket()).isVersioned() && !object.isUnfinished()
        ? response.header(header, key.version().orElse(object.status().versionId()).text())
        : response;
  }

  /** Names the version that a request has created, unless that is the version "null". */
  static S3Response withNewVersion(S3Response response, StoredObject object) {
    VersionId id = object.status().versionId();
    return id.equals(VersionId.NULL) ? response : response.header(S3Response.VERSION_ID, id.text());
  }
}
