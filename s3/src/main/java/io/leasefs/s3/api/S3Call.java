package io.leasefs.s3.api;

import io.leasefs.s3.auth.Payload;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;

/** An authenticated request and the store of its caller. */
public record S3Call(S3Request request, Payload payload, ObjectStore store) {
  public S3Response execute(Operation operation) {
    UnsupportedHeaders.check(request);
    return switch (operation) {
      case LIST_BUCKETS -> BucketOperations.list(this);
      case CREATE_BUCKET -> BucketOperations.create(this);
      case HEAD_BUCKET -> BucketOperations.head(this);
      case DELETE_BUCKET -> BucketOperations.delete(this);
      case GET_BUCKET_LOCATION -> BucketOperations.location(this);
      case GET_BUCKET_VERSIONING -> BucketOperations.versioning(this);
      case LIST_OBJECTS -> new ListOperations(this).objects();
      case LIST_OBJECTS_V2 -> new ListOperations(this).objectsV2();
      case LIST_OBJECT_VERSIONS -> new ListOperations(this).versions();
      case LIST_MULTIPART_UPLOADS -> new ListOperations(this).uploads();
      case GET_OBJECT -> ReadOperations.get(this);
      case HEAD_OBJECT -> ReadOperations.head(this);
      case GET_OBJECT_TAGGING -> ReadOperations.tags(this);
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
