package io.leasefs.s3.api;

import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.access.Permit;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;

/** Says what each operation needs from its bucket's policy and from file permissions. */
final class Permissions {
  private Permissions() {}

  /** Runs an operation with a store whose permissions it may use. Fails with AccessDenied. */
  static S3Response run(
      Operation operation,
      S3Request request,
      Authorizer access,
      Function<ObjectStore, S3Response> step) {
    access.addFacts(headerFacts(operation, request));
    if (operation == Operation.LIST_BUCKETS || operation == Operation.DELETE_OBJECTS) {
      // The first has no bucket, and the second authorizes each of its keys.
      return step.apply(access.caller().store());
    }
    Action action = actionOf(operation, request);
    Bucket bucket = new Bucket(request.bucket());
    if (action.kind() != Action.Kind.OBJECT) {
      Permit permit = access.onBucket(action, bucket, listingFacts(action, request));
      return action == Action.LIST_BUCKET_MULTIPART_UPLOADS
          ? step.apply(permit.choose(store -> store.mayWrite(bucket)))
          : permit.attempt(step);
    }
    ObjectKey key = VersionOperations.key(request, access);
    if (action == Action.DELETE_OBJECT || action == Action.DELETE_OBJECT_VERSION) {
      if (access.namesOwnDirectory(action, key)) {
        return S3Response.noContent();
      }
    } else if (operation == Operation.PUT_OBJECT && access.isAboveOwnDirectory(key)) {
      // The operation checks that the request is empty, and stores nothing.
      return step.apply(access.caller().store());
    }
    Permit permit = action.onlyReads() ? toRead(action, key, access) : access.onObject(action, key);
    return switch (action) {
      case PUT_OBJECT, ABORT_MULTIPART_UPLOAD, LIST_MULTIPART_UPLOAD_PARTS ->
          step.apply(permit.choose(store -> store.mayCreate(key)));
      case PUT_OBJECT_TAGGING, PUT_OBJECT_VERSION_TAGGING, PUT_OBJECT_LEGAL_HOLD ->
          step.apply(permit.choose(store -> store.mayModify(key)));
      // Its body can be read only once, so the operation tries the identities itself.
      case PUT_OBJECT_RETENTION -> step.apply(permit.choose(_ -> true));
      default -> permit.attempt(step);
    };
  }

  /** Like {@link Authorizer#onObject}, but fails with NoSuchKey for the key's own directory. */
  static Permit toRead(Action action, ObjectKey key, Authorizer access) {
    if (access.namesOwnDirectory(action, key)) {
      throw access.view(key.bucket()).directory().isPresent()
          ? key.missing()
          : key.bucket().missing();
    }
    return access.onObject(action, key);
  }

  private static Map<ConditionKey, String> headerFacts(Operation operation, S3Request request) {
    Map<ConditionKey, String> facts = new EnumMap<>(ConditionKey.class);
    ConditionKey.BY_HEADER.forEach(
        (name, key) -> request.header(name).ifPresent(sent -> facts.put(key, sent)));
    if (operation == Operation.COPY_OBJECT || operation == Operation.UPLOAD_PART_COPY) {
      // The header has many spellings for one object.
      ObjectKey source = CopySource.withoutVersion(request);
      facts.put(ConditionKey.COPY_SOURCE, source.bucket().name() + "/" + source.text());
    }
    return facts;
  }

  private static Map<ConditionKey, String> listingFacts(Action action, S3Request request) {
    Map<ConditionKey, String> facts = new EnumMap<>(ConditionKey.class);
    if (action.kind() == Action.Kind.LISTING) {
      facts.put(ConditionKey.PREFIX, request.text("prefix"));
      request.parameter("delimiter").ifPresent(sent -> facts.put(ConditionKey.DELIMITER, sent));
      request
          .parameter("max-keys")
          .filter(sent -> !sent.isEmpty())
          .ifPresent(sent -> facts.put(ConditionKey.MAX_KEYS, sent));
    }
    return facts;
  }

  static Action actionOf(Operation operation, S3Request request) {
    boolean versioned = request.parameter("versionId").isPresent();
    return switch (operation) {
      case LIST_BUCKETS, DELETE_OBJECTS -> throw new IllegalArgumentException(operation.label());
      case PUT_BUCKET_ACL -> Action.PUT_BUCKET_ACL;
      case PUT_BUCKET_CORS -> Action.PUT_BUCKET_CORS;
      case DELETE_BUCKET_CORS -> Action.DELETE_BUCKET_CORS;
      case PUT_BUCKET_LIFECYCLE_CONFIGURATION, DELETE_BUCKET_LIFECYCLE ->
          Action.PUT_LIFECYCLE_CONFIGURATION;
      case PUT_BUCKET_OWNERSHIP_CONTROLS, DELETE_BUCKET_OWNERSHIP_CONTROLS ->
          Action.PUT_BUCKET_OWNERSHIP_CONTROLS;
      case PUT_BUCKET_POLICY -> Action.PUT_BUCKET_POLICY;
      case PUT_BUCKET_ENCRYPTION, DELETE_BUCKET_ENCRYPTION -> Action.PUT_ENCRYPTION_CONFIGURATION;
      case PUT_OBJECT_LOCK_CONFIGURATION -> Action.PUT_BUCKET_OBJECT_LOCK_CONFIGURATION;
      case PUT_BUCKET_TAGGING, DELETE_BUCKET_TAGGING -> Action.PUT_BUCKET_TAGGING;
      case PUT_PUBLIC_ACCESS_BLOCK, DELETE_PUBLIC_ACCESS_BLOCK ->
          Action.PUT_BUCKET_PUBLIC_ACCESS_BLOCK;
      case PUT_BUCKET_VERSIONING -> Action.PUT_BUCKET_VERSIONING;
      case CREATE_BUCKET -> Action.CREATE_BUCKET;
      case HEAD_BUCKET -> Action.HEAD_BUCKET;
      case LIST_OBJECTS_V2, LIST_OBJECTS -> Action.LIST_BUCKET;
      case DELETE_BUCKET_POLICY -> Action.DELETE_BUCKET_POLICY;
      case DELETE_BUCKET -> Action.DELETE_BUCKET;
      case GET_BUCKET_LOCATION -> Action.GET_BUCKET_LOCATION;
      case GET_BUCKET_VERSIONING -> Action.GET_BUCKET_VERSIONING;
      case GET_BUCKET_ACL -> Action.GET_BUCKET_ACL;
      case GET_BUCKET_REQUEST_PAYMENT -> Action.GET_BUCKET_REQUEST_PAYMENT;
      case GET_BUCKET_ACCELERATE_CONFIGURATION -> Action.GET_ACCELERATE_CONFIGURATION;
      case GET_BUCKET_ANALYTICS_CONFIGURATION -> Action.GET_ANALYTICS_CONFIGURATION;
      case GET_BUCKET_CORS -> Action.GET_BUCKET_CORS;
      case GET_BUCKET_ENCRYPTION -> Action.GET_ENCRYPTION_CONFIGURATION;
      case GET_BUCKET_INTELLIGENT_TIERING_CONFIGURATION ->
          Action.GET_INTELLIGENT_TIERING_CONFIGURATION;
      case GET_BUCKET_INVENTORY_CONFIGURATION -> Action.GET_INVENTORY_CONFIGURATION;
      case GET_BUCKET_LIFECYCLE_CONFIGURATION -> Action.GET_LIFECYCLE_CONFIGURATION;
      case GET_BUCKET_LOGGING -> Action.GET_BUCKET_LOGGING;
      case GET_BUCKET_METRICS_CONFIGURATION -> Action.GET_METRICS_CONFIGURATION;
      case GET_BUCKET_NOTIFICATION_CONFIGURATION -> Action.GET_BUCKET_NOTIFICATION;
      case GET_BUCKET_OWNERSHIP_CONTROLS -> Action.GET_BUCKET_OWNERSHIP_CONTROLS;
      case GET_BUCKET_POLICY -> Action.GET_BUCKET_POLICY;
      case GET_BUCKET_POLICY_STATUS -> Action.GET_BUCKET_POLICY_STATUS;
      case GET_BUCKET_REPLICATION -> Action.GET_REPLICATION_CONFIGURATION;
      case GET_BUCKET_TAGGING -> Action.GET_BUCKET_TAGGING;
      case GET_BUCKET_WEBSITE -> Action.GET_BUCKET_WEBSITE;
      case GET_OBJECT_LOCK_CONFIGURATION -> Action.GET_BUCKET_OBJECT_LOCK_CONFIGURATION;
      case GET_PUBLIC_ACCESS_BLOCK -> Action.GET_BUCKET_PUBLIC_ACCESS_BLOCK;
      case LIST_MULTIPART_UPLOADS -> Action.LIST_BUCKET_MULTIPART_UPLOADS;
      case LIST_OBJECT_VERSIONS -> Action.LIST_BUCKET_VERSIONS;
      case CREATE_MULTIPART_UPLOAD,
          COMPLETE_MULTIPART_UPLOAD,
          UPLOAD_PART,
          UPLOAD_PART_COPY,
          PUT_OBJECT,
          COPY_OBJECT ->
          Action.PUT_OBJECT;
      case ABORT_MULTIPART_UPLOAD -> Action.ABORT_MULTIPART_UPLOAD;
      case LIST_PARTS -> Action.LIST_MULTIPART_UPLOAD_PARTS;
      case PUT_OBJECT_ACL -> Action.PUT_OBJECT_ACL;
      case PUT_OBJECT_LEGAL_HOLD -> Action.PUT_OBJECT_LEGAL_HOLD;
      case PUT_OBJECT_RETENTION -> Action.PUT_OBJECT_RETENTION;
      case PUT_OBJECT_TAGGING ->
          versioned ? Action.PUT_OBJECT_VERSION_TAGGING : Action.PUT_OBJECT_TAGGING;
      case GET_OBJECT_ATTRIBUTES ->
          versioned ? Action.GET_OBJECT_VERSION_ATTRIBUTES : Action.GET_OBJECT_ATTRIBUTES;
      case GET_OBJECT_TAGGING ->
          versioned ? Action.GET_OBJECT_VERSION_TAGGING : Action.GET_OBJECT_TAGGING;
      case GET_OBJECT_ACL -> versioned ? Action.GET_OBJECT_VERSION_ACL : Action.GET_OBJECT_ACL;
      case GET_OBJECT_LEGAL_HOLD -> Action.GET_OBJECT_LEGAL_HOLD;
      case GET_OBJECT_RETENTION -> Action.GET_OBJECT_RETENTION;
      case GET_OBJECT, HEAD_OBJECT -> versioned ? Action.GET_OBJECT_VERSION : Action.GET_OBJECT;
      case DELETE_OBJECT_TAGGING ->
          versioned ? Action.DELETE_OBJECT_VERSION_TAGGING : Action.DELETE_OBJECT_TAGGING;
      case DELETE_OBJECT -> versioned ? Action.DELETE_OBJECT_VERSION : Action.DELETE_OBJECT;
    };
  }
}
