package io.leasefs.s3.api;

import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.store.StoredObject;

/** The tags of objects. */
final class TagOperations {
  private TagOperations() {}

  static S3Response get(S3Call call) {
    StoredObject object = call.store().stat(call.key());
    return VersionOperations.withVersion(
        S3Response.of(object.metadata().tags().toDocument()), call, object);
  }

  static S3Response put(S3Call call) {
    Tags tags = Tags.ofDocument(RequestContent.document(call), Tags.MAX_OF_OBJECT);
    require(call, Operation.PUT_OBJECT_TAGGING.action(call.request()), tags);
    return VersionOperations.withVersion(
        S3Response.ok(), call, call.store().setTags(call.key(), tags));
  }

  static S3Response delete(S3Call call) {
    return VersionOperations.withVersion(
        S3Response.noContent(), call, call.store().setTags(call.key(), Tags.NONE));
  }

  /** The tags that a request gives its new object. */
  static Tags sent(S3Call call) {
    return permitted(
        call, call.request().header(Tags.HEADER).map(Tags::ofHeader).orElse(Tags.NONE));
  }

  /** Fails unless the caller may give the new object these tags, which can make it expire. */
  static Tags permitted(S3Call call, Tags tags) {
    require(call, Action.PUT_OBJECT, tags);
    if (!tags.isEmpty()
        && !call.access().allowsWith(tags, Action.PUT_OBJECT_TAGGING, call.key(), call.store())) {
      throw S3Error.ACCESS_DENIED.exception("An object with tags also needs s3:PutObjectTagging.");
    }
    return tags;
  }

  private static void require(S3Call call, Action action, Tags tags) {
    if (!call.access().allowsWith(tags, action, call.key(), call.store())) {
      throw Authorizer.denied();
    }
  }
}
