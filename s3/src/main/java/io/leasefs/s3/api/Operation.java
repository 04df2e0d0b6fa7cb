package io.leasefs.s3.api;

import com.google.common.base.CaseFormat;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSet;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import java.util.Locale;

/**
 * The supported operations. A request selects the first one whose method, target and required
 * parameters it has, and is refused if it has a parameter that this one does not know.
 */
public enum Operation {
  LIST_BUCKETS("GET", Target.SERVICE, "", "prefix max-buckets continuation-token bucket-region"),
  PUT_BUCKET_ACL("PUT", Target.BUCKET, "acl", ""),
  PUT_BUCKET_CORS("PUT", Target.BUCKET, "cors", ""),
  PUT_BUCKET_ENCRYPTION("PUT", Target.BUCKET, "encryption", ""),
  PUT_BUCKET_LIFECYCLE_CONFIGURATION("PUT", Target.BUCKET, "lifecycle", ""),
  PUT_BUCKET_OWNERSHIP_CONTROLS("PUT", Target.BUCKET, "ownershipControls", ""),
  PUT_BUCKET_POLICY("PUT", Target.BUCKET, "policy", ""),
  PUT_BUCKET_TAGGING("PUT", Target.BUCKET, "tagging", ""),
  PUT_BUCKET_VERSIONING("PUT", Target.BUCKET, "versioning", ""),
  PUT_OBJECT_LOCK_CONFIGURATION("PUT", Target.BUCKET, "object-lock", ""),
  PUT_PUBLIC_ACCESS_BLOCK("PUT", Target.BUCKET, "publicAccessBlock", ""),
  CREATE_BUCKET("PUT", Target.BUCKET, "", ""),
  HEAD_BUCKET("HEAD", Target.BUCKET, "", ""),
  DELETE_BUCKET_CORS("DELETE", Target.BUCKET, "cors", ""),
  DELETE_BUCKET_ENCRYPTION("DELETE", Target.BUCKET, "encryption", ""),
  DELETE_BUCKET_LIFECYCLE("DELETE", Target.BUCKET, "lifecycle", ""),
  DELETE_BUCKET_OWNERSHIP_CONTROLS("DELETE", Target.BUCKET, "ownershipControls", ""),
  DELETE_BUCKET_POLICY("DELETE", Target.BUCKET, "policy", ""),
  DELETE_BUCKET_TAGGING("DELETE", Target.BUCKET, "tagging", ""),
  DELETE_PUBLIC_ACCESS_BLOCK("DELETE", Target.BUCKET, "publicAccessBlock", ""),
  DELETE_BUCKET("DELETE", Target.BUCKET, "", ""),
  GET_BUCKET_LOCATION("GET", Target.BUCKET, "location", ""),
  GET_BUCKET_VERSIONING("GET", Target.BUCKET, "versioning", ""),
  GET_BUCKET_ACL("GET", Target.BUCKET, "acl", ""),
  GET_BUCKET_REQUEST_PAYMENT("GET", Target.BUCKET, "requestPayment", ""),
  GET_BUCKET_ACCELERATE_CONFIGURATION("GET", Target.BUCKET, "accelerate", ""),
  GET_BUCKET_ANALYTICS_CONFIGURATION("GET", Target.BUCKET, "analytics", "id"),
  GET_BUCKET_CORS("GET", Target.BUCKET, "cors", ""),
  GET_BUCKET_ENCRYPTION("GET", Target.BUCKET, "encryption", ""),
  GET_BUCKET_INTELLIGENT_TIERING_CONFIGURATION("GET", Target.BUCKET, "intelligent-tiering", "id"),
  GET_BUCKET_INVENTORY_CONFIGURATION("GET", Target.BUCKET, "inventory", "id"),
  GET_BUCKET_LIFECYCLE_CONFIGURATION("GET", Target.BUCKET, "lifecycle", ""),
  GET_BUCKET_LOGGING("GET", Target.BUCKET, "logging", ""),
  GET_BUCKET_METRICS_CONFIGURATION("GET", Target.BUCKET, "metrics", "id"),
  GET_BUCKET_NOTIFICATION_CONFIGURATION("GET", Target.BUCKET, "notification", ""),
  GET_BUCKET_OWNERSHIP_CONTROLS("GET", Target.BUCKET, "ownershipControls", ""),
  GET_BUCKET_POLICY("GET", Target.BUCKET, "policy", ""),
  GET_BUCKET_POLICY_STATUS("GET", Target.BUCKET, "policyStatus", ""),
  GET_BUCKET_REPLICATION("GET", Target.BUCKET, "replication", ""),
  GET_BUCKET_TAGGING("GET", Target.BUCKET, "tagging", ""),
  GET_BUCKET_WEBSITE("GET", Target.BUCKET, "website", ""),
  GET_OBJECT_LOCK_CONFIGURATION("GET", Target.BUCKET, "object-lock", ""),
  GET_PUBLIC_ACCESS_BLOCK("GET", Target.BUCKET, "publicAccessBlock", ""),
  LIST_MULTIPART_UPLOADS(
      "GET",
      Target.BUCKET,
      "uploads",
      "prefix delimiter encoding-type key-marker upload-id-marker max-uploads"),
  LIST_OBJECT_VERSIONS(
      "GET",
      Target.BUCKET,
      "versions",
      "prefix delimiter encoding-type max-keys key-marker version-id-marker"),
  LIST_OBJECTS_V2(
      "GET",
      Target.BUCKET,
      "list-type",
      "prefix delimiter encoding-type max-keys continuation-token start-after fetch-owner"),
  LIST_OBJECTS("GET", Target.BUCKET, "", "prefix delimiter encoding-type max-keys marker"),
  DELETE_OBJECTS("POST", Target.BUCKET, "delete", ""),
  CREATE_MULTIPART_UPLOAD("POST", Target.OBJECT, "uploads", ""),
  COMPLETE_MULTIPART_UPLOAD("POST", Target.OBJECT, "uploadId", ""),
  ABORT_MULTIPART_UPLOAD("DELETE", Target.OBJECT, "uploadId", ""),
  LIST_PARTS("GET", Target.OBJECT, "uploadId", "max-parts part-number-marker"),
  UPLOAD_PART("PUT", Target.OBJECT, "uploadId", "partNumber"),
  UPLOAD_PART_COPY("PUT", Target.COPY, "uploadId", "partNumber"),
  PUT_OBJECT_ACL("PUT", Target.OBJECT, "acl", "versionId"),
  PUT_OBJECT_LEGAL_HOLD("PUT", Target.OBJECT, "legal-hold", "versionId"),
  PUT_OBJECT_RETENTION("PUT", Target.OBJECT, "retention", "versionId"),
  PUT_OBJECT_TAGGING("PUT", Target.OBJECT, "tagging", "versionId"),
  PUT_OBJECT("PUT", Target.OBJECT, "", ""),
  COPY_OBJECT("PUT", Target.COPY, "", ""),
  GET_OBJECT_ATTRIBUTES("GET", Target.OBJECT, "attributes", "versionId"),
  GET_OBJECT_TAGGING("GET", Target.OBJECT, "tagging", "versionId"),
  GET_OBJECT_ACL("GET", Target.OBJECT, "acl", "versionId"),
  GET_OBJECT_LEGAL_HOLD("GET", Target.OBJECT, "legal-hold", "versionId"),
  GET_OBJECT_RETENTION("GET", Target.OBJECT, "retention", "versionId"),
  GET_OBJECT("GET", Target.OBJECT, "", "versionId partNumber response-"),
  HEAD_OBJECT("HEAD", Target.OBJECT, "", "versionId partNumber response-"),
  DELETE_OBJECT_TAGGING("DELETE", Target.OBJECT, "tagging", "versionId"),
  DELETE_OBJECT("DELETE", Target.OBJECT, "", "versionId");

  private enum Target {
    SERVICE,
    BUCKET,
    OBJECT,
    COPY
  }

  /**
   * Parameters of any request: an SDK's label and a version 2 signature. Those with x-amz- count as
   * headers, and a read may have others with x-, which Amazon reserves for labels in logs.
   */
  private static final ImmutableSet<String> COMMON =
      ImmutableSet.of(
          "x-id", "AWSAccessKeyId", "Expires", "Signature", "content-type", "content-md5");

  // MinIO's clients add these to reads. As with Amazon, they work without the extra information.
  private static final String MINIO_UPDATE_TIME = "withUpdatedAt";
  private static final String MINIO_METADATA = "metadata";

  private final String method;
  private final Target target;
  private final String required;
  private final ImmutableSet<String> optional;
  private final String label = CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());

  Operation(String method, Target target, String required, String optional) {
    this.method = method;
    this.target = target;
    this.required = required;
    this.optional = ImmutableSet.copyOf(Splitter.on(' ').omitEmptyStrings().split(optional));
  }

  /**
   * Fails with NotImplemented if the request is no supported operation.
   *
   * @param unsigned such a download may have any parameters, which pages add to defeat caches
   */
  public static Operation of(S3Request request, boolean unsigned) {
    Target target = targetOf(request);
    for (Operation operation : values()) {
      if (operation.method.equals(request.method())
          && operation.target == target
          && (operation.required.isEmpty() || request.query().containsKey(operation.required))) {
        if (!unsigned || (operation != GET_OBJECT && operation != HEAD_OBJECT)) {
          request.query().keySet().forEach(operation::checkParameter);
        }
        return operation;
      }
    }
    throw S3Error.NOT_IMPLEMENTED.exception("This operation is not implemented.");
  }

  private static Target targetOf(S3Request request) {
    if (request.key().isEmpty()) {
      return request.bucket().isEmpty() ? Target.SERVICE : Target.BUCKET;
    }
    return request.header(CopySource.HEADER).isPresent() ? Target.COPY : Target.OBJECT;
  }

  private void checkParameter(String name) {
    boolean known =
        name.equals(required)
            || COMMON.contains(name)
            || optional.contains(name.startsWith("response-") ? "response-" : name)
            || name.toLowerCase(Locale.ROOT).startsWith(isRead() ? "x-" : S3Request.AMZ)
            || (name.equals(MINIO_METADATA) && optional.contains("max-keys"))
            || (name.equals(MINIO_UPDATE_TIME) && this == GET_BUCKET_LIFECYCLE_CONFIGURATION);
    if (!known) {
      throw S3Error.NOT_IMPLEMENTED.exception(
          method + " with the parameter '" + name + "' is not implemented.");
    }
  }

  boolean isRead() {
    return method.equals("GET") || method.equals("HEAD");
  }

  /** S3's name, such as {@code PutObject}. */
  public String label() {
    return label;
  }
}
