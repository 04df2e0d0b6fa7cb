package io.leasefs.s3.api;

import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.access.BucketSettings;
import io.leasefs.s3.auth.Payload;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredObject;

/**
 * An authorized request.
 *
 * @param store has the file permissions with which the request runs
 * @param origin the scheme, host and port of the request
 */
public record S3Call(
    S3Request request, Payload payload, ObjectStore store, Authorizer access, String origin) {
  static final String EXPECTED_OWNER = "x-amz-expected-bucket-owner";

  /** Authorizes and runs an authenticated request. */
  public static S3Response execute(
      Operation operation,
      S3Request request,
      Payload payload,
      Authorizer access,
      Encryption encryption,
      NotificationOperations notifications,
      String origin) {
    if (!request.bucket().isEmpty()) {
      access.checkReach(new Bucket(request.bucket()));
      request
          .header(EXPECTED_OWNER)
          .ifPresent(owner -> access.checkOwner(new Bucket(request.bucket()), owner));
    }
    return Permissions.run(
        operation,
        request,
        access,
        store ->
            encryption.describe(
                operation,
                new S3Call(request, payload, store, access, origin)
                    .run(operation, encryption, notifications)));
  }

  private S3Response run(
      Operation operation, Encryption encryption, NotificationOperations notifications) {
    encryption.check(operation, request);
    UnsupportedHeaders.check(operation, request);
    return switch (operation) {
      case LIST_BUCKETS -> BucketOperations.list(this);
      case CREATE_BUCKET -> BucketOperations.create(this);
      case HEAD_BUCKET -> BucketOperations.head(this);
      case DELETE_BUCKET -> BucketOperations.delete(this);
      case GET_BUCKET_LOCATION -> BucketOperations.location(this);
      case GET_BUCKET_VERSIONING -> VersionOperations.getState(this);
      case PUT_BUCKET_VERSIONING -> VersionOperations.putState(this);
      case GET_BUCKET_ACL -> DefaultSettings.acl(store.buckets().require(bucket()));
      case GET_BUCKET_REQUEST_PAYMENT -> DefaultSettings.requestPayment(this);
      case GET_BUCKET_ACCELERATE_CONFIGURATION ->
          DefaultSettings.empty(this, "AccelerateConfiguration");
      case GET_BUCKET_ANALYTICS_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListBucketAnalyticsConfigurationResult");
      case GET_BUCKET_CORS ->
          SettingOperations.get(this, Setting.CORS, S3Error.NO_SUCH_CORS_CONFIGURATION);
      case GET_BUCKET_ENCRYPTION -> encryption.getDefault(this);
      case PUT_BUCKET_ENCRYPTION -> encryption.putDefault(this);
      case DELETE_BUCKET_ENCRYPTION -> encryption.deleteDefault(this);
      case GET_BUCKET_INTELLIGENT_TIERING_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListBucketIntelligentTieringConfigurationsOutput");
      case GET_BUCKET_INVENTORY_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListInventoryConfigurationsResult");
      case GET_BUCKET_LIFECYCLE_CONFIGURATION -> SettingOperations.lifecycle(this);
      case GET_BUCKET_LOGGING -> DefaultSettings.empty(this, "BucketLoggingStatus");
      case GET_BUCKET_METRICS_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListMetricsConfigurationsResult");
      case GET_BUCKET_NOTIFICATION_CONFIGURATION -> notifications.get(this);
      case PUT_BUCKET_NOTIFICATION_CONFIGURATION -> notifications.put(this);
      case LISTEN_BUCKET_NOTIFICATION -> notifications.listen(this);
      case GET_BUCKET_OWNERSHIP_CONTROLS -> SettingOperations.ownership(this);
      case GET_BUCKET_POLICY ->
          SettingOperations.get(this, Setting.POLICY, S3Error.NO_SUCH_BUCKET_POLICY);
      case GET_BUCKET_POLICY_STATUS -> SettingOperations.policyStatus(this);
      case GET_BUCKET_REPLICATION ->
          throw DefaultSettings.absent(this, S3Error.REPLICATION_CONFIGURATION_NOT_FOUND_ERROR);
      case GET_BUCKET_TAGGING -> SettingOperations.get(this, Setting.TAGS, S3Error.NO_SUCH_TAG_SET);
      case GET_BUCKET_WEBSITE ->
          throw DefaultSettings.absent(this, S3Error.NO_SUCH_WEBSITE_CONFIGURATION);
      case GET_OBJECT_LOCK_CONFIGURATION -> LockOperations.getConfiguration(this);
      case PUT_OBJECT_LOCK_CONFIGURATION -> LockOperations.putConfiguration(this);
      case GET_PUBLIC_ACCESS_BLOCK ->
          SettingOperations.get(
              this, Setting.PUBLIC_ACCESS_BLOCK, S3Error.NO_SUCH_PUBLIC_ACCESS_BLOCK_CONFIGURATION);
      case PUT_BUCKET_ACL -> SettingOperations.putAcl(this);
      case PUT_OBJECT_ACL -> throw DefaultSettings.noAcls(this);
      case PUT_BUCKET_CORS -> SettingOperations.putCors(this);
      case PUT_BUCKET_LIFECYCLE_CONFIGURATION -> SettingOperations.putLifecycle(this);
      case PUT_BUCKET_OWNERSHIP_CONTROLS -> SettingOperations.putOwnership(this);
      case PUT_BUCKET_POLICY -> SettingOperations.putPolicy(this);
      case PUT_BUCKET_TAGGING -> SettingOperations.putTags(this);
      case PUT_PUBLIC_ACCESS_BLOCK -> SettingOperations.putPublicAccessBlock(this);
      case DELETE_BUCKET_CORS -> SettingOperations.delete(this, Setting.CORS);
      case DELETE_BUCKET_LIFECYCLE -> SettingOperations.delete(this, Setting.LIFECYCLE);
      case DELETE_BUCKET_OWNERSHIP_CONTROLS -> SettingOperations.deleteOwnership(this);
      case DELETE_BUCKET_POLICY -> SettingOperations.delete(this, Setting.POLICY);
      case DELETE_BUCKET_TAGGING -> SettingOperations.delete(this, Setting.TAGS);
      case DELETE_PUBLIC_ACCESS_BLOCK ->
          SettingOperations.delete(this, Setting.PUBLIC_ACCESS_BLOCK);
      case LIST_OBJECTS -> new ListOperations(this).objects();
      case LIST_OBJECTS_V2 -> new ListOperations(this).objectsV2();
      case LIST_OBJECT_VERSIONS -> new ListOperations(this).versions();
      case LIST_MULTIPART_UPLOADS -> new ListOperations(this).uploads();
      case GET_OBJECT -> ReadOperations.get(this);
      case HEAD_OBJECT -> ReadOperations.head(this);
      case GET_OBJECT_TAGGING -> TagOperations.get(this);
      case PUT_OBJECT_TAGGING -> TagOperations.put(this);
      case DELETE_OBJECT_TAGGING -> TagOperations.delete(this);
      case GET_OBJECT_ATTRIBUTES -> AttributeOperations.get(this);
      case GET_OBJECT_ACL -> DefaultSettings.objectAcl(this);
      case GET_OBJECT_LEGAL_HOLD -> LockOperations.getLegalHold(this);
      case PUT_OBJECT_LEGAL_HOLD -> LockOperations.putLegalHold(this);
      case GET_OBJECT_RETENTION -> LockOperations.getRetention(this);
      case PUT_OBJECT_RETENTION -> LockOperations.putRetention(this);
      case PUT_OBJECT -> WriteOperations.put(this);
      case COPY_OBJECT -> WriteOperations.copy(this);
      case DELETE_OBJECT -> DeleteOperations.one(this);
      case DELETE_OBJECTS -> DeleteOperations.batch(this);
      case CREATE_MULTIPART_UPLOAD -> MultipartOperations.create(this);
      case UPLOAD_PART -> MultipartOperations.putPart(this);
      case UPLOAD_PART_COPY -> MultipartOperations.copyPart(this);
      case LIST_PARTS -> MultipartOperations.listParts(this);
      case COMPLETE_MULTIPART_UPLOAD -> MultipartOperations.complete(this);
      case ABORT_MULTIPART_UPLOAD -> MultipartOperations.abort(this);
    };
  }

  BucketSettings settings() {
    return access.view(bucket()).settings();
  }

  /** Adds the headers that describe an object which this request has stored. */
  S3Response withStored(S3Response response, StoredObject object) {
    return withExpiry(VersionOperations.withNewVersion(response, object), object);
  }

  /** Adds the header that says when an object will expire, if it will. */
  S3Response withExpiry(S3Response response, StoredObject object) {
    if (!object.canExpire() || key().version().isPresent() || settings().expirer().isEmpty()) {
      return response;
    }
    settings()
        .lifecycle()
        .ofObject(object.key(), object.size(), object.metadata().tags(), object.arrivedMillis())
        .ifPresent(expiry ->
            response.header(
                "x-amz-expiration",
                "expiry-date=\"%s\", rule-id=\"%s\""
                    .formatted(
                        Timestamps.http(expiry.millis()),
                        PercentEncoding.encode(expiry.ruleId()))));
    return response;
  }

  /** The caller's own directory above the key, whose quota its unfinished work counts towards. */
  String ownPrefix() {
    return access.ownPrefix(key(), store);
  }

  Bucket bucket() {
    return new Bucket(request.bucket());
  }

  ObjectKey key() {
    return VersionOperations.key(request, access);
  }
}
