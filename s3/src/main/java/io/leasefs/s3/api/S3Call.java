package io.leasefs.s3.api;

import io.leasefs.s3.auth.Payload;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;

/**
 * An authenticated request and the store of its caller.
 *
 * @param origin the scheme, host and port of the request
 */
public record S3Call(S3Request request, Payload payload, ObjectStore store, String origin) {
  public S3Response execute(Operation operation) {
    UnsupportedHeaders.check(request);
    return switch (operation) {
      case LIST_BUCKETS -> BucketOperations.list(this);
      case CREATE_BUCKET -> BucketOperations.create(this);
      case HEAD_BUCKET -> BucketOperations.head(this);
      case DELETE_BUCKET -> BucketOperations.delete(this);
      case GET_BUCKET_LOCATION -> BucketOperations.location(this);
      case GET_BUCKET_VERSIONING -> DefaultSettings.empty(this, "VersioningConfiguration");
      case GET_BUCKET_ACL -> DefaultSettings.acl(store.buckets().require(bucket()));
      case GET_BUCKET_REQUEST_PAYMENT -> DefaultSettings.requestPayment(this);
      case GET_BUCKET_ACCELERATE_CONFIGURATION ->
          DefaultSettings.empty(this, "AccelerateConfiguration");
      case GET_BUCKET_ANALYTICS_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListBucketAnalyticsConfigurationResult");
      case GET_BUCKET_CORS ->
          throw DefaultSettings.absent(this, S3Error.NO_SUCH_CORS_CONFIGURATION);
      case GET_BUCKET_ENCRYPTION ->
          throw DefaultSettings.absent(
              this, S3Error.SERVER_SIDE_ENCRYPTION_CONFIGURATION_NOT_FOUND_ERROR);
      case GET_BUCKET_INTELLIGENT_TIERING_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListBucketIntelligentTieringConfigurationsOutput");
      case GET_BUCKET_INVENTORY_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListInventoryConfigurationsResult");
      case GET_BUCKET_LIFECYCLE_CONFIGURATION ->
          throw DefaultSettings.absent(this, S3Error.NO_SUCH_LIFECYCLE_CONFIGURATION);
      case GET_BUCKET_LOGGING -> DefaultSettings.empty(this, "BucketLoggingStatus");
      case GET_BUCKET_METRICS_CONFIGURATION ->
          DefaultSettings.emptyList(this, "ListMetricsConfigurationsResult");
      case GET_BUCKET_NOTIFICATION_CONFIGURATION ->
          DefaultSettings.empty(this, "NotificationConfiguration");
      case GET_BUCKET_OWNERSHIP_CONTROLS ->
          throw DefaultSettings.absent(this, S3Error.OWNERSHIP_CONTROLS_NOT_FOUND_ERROR);
      case GET_BUCKET_POLICY, GET_BUCKET_POLICY_STATUS ->
          throw DefaultSettings.absent(this, S3Error.NO_SUCH_BUCKET_POLICY);
      case GET_BUCKET_REPLICATION ->
          throw DefaultSettings.absent(this, S3Error.REPLICATION_CONFIGURATION_NOT_FOUND_ERROR);
      case GET_BUCKET_TAGGING -> throw DefaultSettings.absent(this, S3Error.NO_SUCH_TAG_SET);
      case GET_BUCKET_WEBSITE ->
          throw DefaultSettings.absent(this, S3Error.NO_SUCH_WEBSITE_CONFIGURATION);
      case GET_OBJECT_LOCK_CONFIGURATION ->
          throw DefaultSettings.absent(this, S3Error.OBJECT_LOCK_CONFIGURATION_NOT_FOUND_ERROR);
      case GET_PUBLIC_ACCESS_BLOCK ->
          throw DefaultSettings.absent(this, S3Error.NO_SUCH_PUBLIC_ACCESS_BLOCK_CONFIGURATION);
      case LIST_OBJECTS -> new ListOperations(this).objects();
      case LIST_OBJECTS_V2 -> new ListOperations(this).objectsV2();
      case LIST_OBJECT_VERSIONS -> new ListOperations(this).versions();
      case LIST_MULTIPART_UPLOADS -> new ListOperations(this).uploads();
      case GET_OBJECT -> ReadOperations.get(this);
      case HEAD_OBJECT -> ReadOperations.head(this);
      case GET_OBJECT_TAGGING -> DefaultSettings.tags(this);
      case GET_OBJECT_ACL -> DefaultSettings.acl(store.stat(key()).status());
      case GET_OBJECT_LEGAL_HOLD, GET_OBJECT_RETENTION -> throw DefaultSettings.noObjectLock(this);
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

  Bucket bucket() {
    return new Bucket(request.bucket());
  }

  ObjectKey key() {
    return new ObjectKey(bucket(), request.key());
  }
}
