package io.leasefs.s3.api;

import com.google.common.base.CaseFormat;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSet;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The supported operations. A request selects the first one whose method, target and required
 * parameters it has, and is refused if it has a parameter that this one does not know. Unless it is
 * given, the target is the resource of the action.
 */
public enum Operation {
  LIST_BUCKETS(
      "GET",
      Target.SERVICE,
      "",
      /* action= */ null,
      "prefix max-buckets continuation-token bucket-region"),
  PUT_BUCKET_ACL("PUT", "acl", Action.PUT_BUCKET_ACL),
  PUT_BUCKET_CORS("PUT", "cors", Action.PUT_BUCKET_CORS),
  PUT_BUCKET_ENCRYPTION("PUT", "encryption", Action.PUT_ENCRYPTION_CONFIGURATION),
  PUT_BUCKET_LIFECYCLE_CONFIGURATION("PUT", "lifecycle", Action.PUT_LIFECYCLE_CONFIGURATION),
  PUT_BUCKET_NOTIFICATION_CONFIGURATION("PUT", "notification", Action.PUT_BUCKET_NOTIFICATION),
  PUT_BUCKET_OWNERSHIP_CONTROLS("PUT", "ownershipControls", Action.PUT_BUCKET_OWNERSHIP_CONTROLS),
  PUT_BUCKET_POLICY("PUT", "policy", Action.PUT_BUCKET_POLICY),
  PUT_BUCKET_TAGGING("PUT", "tagging", Action.PUT_BUCKET_TAGGING),
  PUT_BUCKET_VERSIONING("PUT", "versioning", Action.PUT_BUCKET_VERSIONING),
  PUT_OBJECT_LOCK_CONFIGURATION("PUT", "object-lock", Action.PUT_BUCKET_OBJECT_LOCK_CONFIGURATION),
  PUT_PUBLIC_ACCESS_BLOCK("PUT", "publicAccessBlock", Action.PUT_BUCKET_PUBLIC_ACCESS_BLOCK),
  CREATE_BUCKET("PUT", "", Action.CREATE_BUCKET),
  HEAD_BUCKET("HEAD", "", Action.HEAD_BUCKET),
  DELETE_BUCKET_CORS("DELETE", "cors", Action.DELETE_BUCKET_CORS),
  DELETE_BUCKET_ENCRYPTION("DELETE", "encryption", Action.PUT_ENCRYPTION_CONFIGURATION),
  DELETE_BUCKET_LIFECYCLE("DELETE", "lifecycle", Action.PUT_LIFECYCLE_CONFIGURATION),
  DELETE_BUCKET_OWNERSHIP_CONTROLS(
      "DELETE", "ownershipControls", Action.PUT_BUCKET_OWNERSHIP_CONTROLS),
  DELETE_BUCKET_POLICY("DELETE", "policy", Action.DELETE_BUCKET_POLICY),
  DELETE_BUCKET_TAGGING("DELETE", "tagging", Action.PUT_BUCKET_TAGGING),
  DELETE_PUBLIC_ACCESS_BLOCK("DELETE", "publicAccessBlock", Action.PUT_BUCKET_PUBLIC_ACCESS_BLOCK),
  DELETE_BUCKET("DELETE", "", Action.DELETE_BUCKET),
  GET_BUCKET_LOCATION("GET", "location", Action.GET_BUCKET_LOCATION),
  GET_BUCKET_VERSIONING("GET", "versioning", Action.GET_BUCKET_VERSIONING),
  GET_BUCKET_ACL("GET", "acl", Action.GET_BUCKET_ACL),
  GET_BUCKET_REQUEST_PAYMENT("GET", "requestPayment", Action.GET_BUCKET_REQUEST_PAYMENT),
  GET_BUCKET_ACCELERATE_CONFIGURATION("GET", "accelerate", Action.GET_ACCELERATE_CONFIGURATION),
  GET_BUCKET_ANALYTICS_CONFIGURATION("GET", "analytics", Action.GET_ANALYTICS_CONFIGURATION, "id"),
  GET_BUCKET_CORS("GET", "cors", Action.GET_BUCKET_CORS),
  GET_BUCKET_ENCRYPTION("GET", "encryption", Action.GET_ENCRYPTION_CONFIGURATION),
  GET_BUCKET_INTELLIGENT_TIERING_CONFIGURATION(
      "GET", "intelligent-tiering", Action.GET_INTELLIGENT_TIERING_CONFIGURATION, "id"),
  GET_BUCKET_INVENTORY_CONFIGURATION("GET", "inventory", Action.GET_INVENTORY_CONFIGURATION, "id"),
  GET_BUCKET_LIFECYCLE_CONFIGURATION("GET", "lifecycle", Action.GET_LIFECYCLE_CONFIGURATION),
  GET_BUCKET_LOGGING("GET", "logging", Action.GET_BUCKET_LOGGING),
  GET_BUCKET_METRICS_CONFIGURATION("GET", "metrics", Action.GET_METRICS_CONFIGURATION, "id"),
  GET_BUCKET_NOTIFICATION_CONFIGURATION("GET", "notification", Action.GET_BUCKET_NOTIFICATION),
  GET_BUCKET_OWNERSHIP_CONTROLS("GET", "ownershipControls", Action.GET_BUCKET_OWNERSHIP_CONTROLS),
  GET_BUCKET_POLICY("GET", "policy", Action.GET_BUCKET_POLICY),
  GET_BUCKET_POLICY_STATUS("GET", "policyStatus", Action.GET_BUCKET_POLICY_STATUS),
  GET_BUCKET_REPLICATION("GET", "replication", Action.GET_REPLICATION_CONFIGURATION),
  GET_BUCKET_TAGGING("GET", "tagging", Action.GET_BUCKET_TAGGING),
  GET_BUCKET_WEBSITE("GET", "website", Action.GET_BUCKET_WEBSITE),
  GET_OBJECT_LOCK_CONFIGURATION("GET", "object-lock", Action.GET_BUCKET_OBJECT_LOCK_CONFIGURATION),
  GET_PUBLIC_ACCESS_BLOCK("GET", "publicAccessBlock", Action.GET_BUCKET_PUBLIC_ACCESS_BLOCK),
  LISTEN_BUCKET_NOTIFICATION(
      "GET", "events", Action.LISTEN_BUCKET_NOTIFICATION, "prefix suffix ping"),
  LIST_MULTIPART_UPLOADS(
      "GET",
      "uploads",
      Action.LIST_BUCKET_MULTIPART_UPLOADS,
      "prefix delimiter encoding-type key-marker upload-id-marker max-uploads"),
  LIST_OBJECT_VERSIONS(
      "GET",
      "versions",
      Action.LIST_BUCKET_VERSIONS,
      "prefix delimiter encoding-type max-keys key-marker version-id-marker"),
  LIST_OBJECTS_V2(
      "GET",
      "list-type",
      Action.LIST_BUCKET,
      "prefix delimiter encoding-type max-keys continuation-token start-after fetch-owner"),
  LIST_OBJECTS("GET", "", Action.LIST_BUCKET, "prefix delimiter encoding-type max-keys marker"),
  DELETE_OBJECTS("POST", Target.BUCKET, "delete", /* action= */ null, ""),
  CREATE_MULTIPART_UPLOAD("POST", "uploads", Action.PUT_OBJECT),
  COMPLETE_MULTIPART_UPLOAD("POST", "uploadId", Action.PUT_OBJECT),
  ABORT_MULTIPART_UPLOAD("DELETE", "uploadId", Action.ABORT_MULTIPART_UPLOAD),
  LIST_PARTS("GET", "uploadId", Action.LIST_MULTIPART_UPLOAD_PARTS, "max-parts part-number-marker"),
  UPLOAD_PART("PUT", "uploadId", Action.PUT_OBJECT, "partNumber"),
  UPLOAD_PART_COPY("PUT", Target.COPY, "uploadId", Action.PUT_OBJECT, "partNumber"),
  PUT_OBJECT_ACL("PUT", "acl", Action.PUT_OBJECT_ACL, "versionId"),
  PUT_OBJECT_LEGAL_HOLD("PUT", "legal-hold", Action.PUT_OBJECT_LEGAL_HOLD, "versionId"),
  PUT_OBJECT_RETENTION("PUT", "retention", Action.PUT_OBJECT_RETENTION, "versionId"),
  PUT_OBJECT_TAGGING("PUT", "tagging", Action.PUT_OBJECT_TAGGING, "versionId"),
  PUT_OBJECT("PUT", "", Action.PUT_OBJECT),
  COPY_OBJECT("PUT", Target.COPY, "", Action.PUT_OBJECT, ""),
  GET_OBJECT_ATTRIBUTES("GET", "attributes", Action.GET_OBJECT_ATTRIBUTES, "versionId"),
  GET_OBJECT_TAGGING("GET", "tagging", Action.GET_OBJECT_TAGGING, "versionId"),
  GET_OBJECT_ACL("GET", "acl", Action.GET_OBJECT_ACL, "versionId"),
  GET_OBJECT_LEGAL_HOLD("GET", "legal-hold", Action.GET_OBJECT_LEGAL_HOLD, "versionId"),
  GET_OBJECT_RETENTION("GET", "retention", Action.GET_OBJECT_RETENTION, "versionId"),
  GET_OBJECT("GET", "", Action.GET_OBJECT, "versionId partNumber response-"),
  HEAD_OBJECT("HEAD", "", Action.GET_OBJECT, "versionId partNumber response-"),
  DELETE_OBJECT_TAGGING("DELETE", "tagging", Action.DELETE_OBJECT_TAGGING, "versionId"),
  DELETE_OBJECT("DELETE", "", Action.DELETE_OBJECT, "versionId");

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
  private final @Nullable Action action;
  private final ImmutableSet<String> optional;
  private final String label = CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());

  Operation(String method, String required, Action action) {
    this(method, required, action, "");
  }

  Operation(String method, String required, Action action, String optional) {
    this(
        method,
        action.kind() == Action.Kind.OBJECT ? Target.OBJECT : Target.BUCKET,
        required,
        action,
        optional);
  }

  Operation(
      String method, Target target, String required, @Nullable Action action, String optional) {
    this.method = method;
    this.target = target;
    this.required = required;
    this.action = action;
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

  /** What a policy must allow. Fails for the two operations that no single action describes. */
  Action action(S3Request request) {
    return Objects.requireNonNull(action, label).onVersion(request.parameter("versionId"));
  }

  boolean isRead() {
    return method.equals("GET") || method.equals("HEAD");
  }

  /** S3's name, such as {@code PutObject}. */
  public String label() {
    return label;
  }
}
