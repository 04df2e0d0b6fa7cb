package io.leasefs.s3.api;

import com.google.common.primitives.Longs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.access.ClusterErrors;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.DeleteCondition;
import io.leasefs.s3.store.Deletion;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import java.util.List;
import java.util.Optional;

/** DeleteObject and DeleteObjects. */
final class DeleteOperations {
  private static final int MAX_KEYS = 1000;

  private DeleteOperations() {}

  static S3Response one(S3Call call) {
    S3Request request = call.request();
    DeleteCondition condition =
        condition(
            request.header("if-match"),
            request.header("x-amz-if-match-size"),
            request.header("x-amz-if-match-last-modified-time"));
    Deletion done = delete(call, call.store(), call.key(), condition);
    S3Response response = S3Response.noContent();
    done.version().ifPresent(id -> response.header(S3Response.VERSION_ID, id.text()));
    return done.marker() ? response.header(S3Response.DELETE_MARKER, true) : response;
  }

  private static Deletion delete(
      S3Call call, ObjectStore store, ObjectKey key, DeleteCondition condition) {
    if (call.access().view(key.bucket()).isVersioned() && !key.isDirectory()) {
      return store.deleteVersion(key, condition, LockHeaders.bypasses(call, key, store));
    }
    store.delete(key, condition);
    return Deletion.of(key);
  }

  static S3Response batch(S3Call call) {
    XmlElement request = RequestContent.xml(call, "Delete").only("Object", "Quiet");
    List<XmlElement> objects = request.all("Object");
    if (objects.isEmpty() || objects.size() > MAX_KEYS) {
      throw XmlElement.malformed("it must list 1 to " + MAX_KEYS + " objects");
    }
    for (XmlElement object : objects) {
      object.onlyValues("Key", "VersionId", "ETag", "Size", "LastModifiedTime").require("Key");
    }
    call.store().buckets().require(call.bucket());
    boolean quiet = request.find("Quiet").filter("true"::equals).isPresent();
    XmlWriter result = new XmlWriter("DeleteResult");
    Optional<S3Exception> outage = Optional.empty();
    for (XmlElement object : objects) {
      // After an outage each remaining key would wait for the same timeout, so they share its
      // error.
      Optional<S3Exception> failure = outage.or(() -> tryDelete(call, object, result, quiet));
      failure.ifPresent(error ->
          begin(result, "Error", object)
              .add("Code", error.error().code())
              .add("Message", error.description())
              .end());
      outage = failure.filter(error -> error.error() == S3Error.SERVICE_UNAVAILABLE);
    }
    return S3Response.of(result);
  }

  private static void addDeleted(XmlWriter result, XmlElement object, Deletion done) {
    begin(result, "Deleted", object);
    if (done.marker()) {
      result
          .add("DeleteMarker", true)
          .add("DeleteMarkerVersionId", done.version().orElseThrow().text());
    }
    result.end();
  }

  private static XmlWriter begin(XmlWriter result, String element, XmlElement object) {
    return result
        .begin(element)
        .add("Key", object.require("Key"))
        .addIfSet("VersionId", object.find("VersionId").orElse(""));
  }

  private static Optional<S3Exception> tryDelete(
      S3Call call, XmlElement object, XmlWriter result, boolean quiet) {
    try {
      DeleteCondition condition =
          condition(object.find("ETag"), object.find("Size"), object.find("LastModifiedTime"));
      Optional<String> version = object.find("VersionId");
      ObjectKey key =
          VersionOperations.key(call.bucket(), object.require("Key"), version, call.access());
      Action action = Action.DELETE_OBJECT.onVersion(version);
      Deletion done =
          call.access().namesOwnDirectory(action, key)
              ? Deletion.of(key)
              : call.access()
                  .onObject(action, key)
                  .attempt(store -> delete(call, store, key, condition));
      if (!quiet) {
        addDeleted(result, object, done);
      }
      return Optional.empty();
    } catch (S3Exception failure) {
      return Optional.of(failure);
    } catch (LeaseFsException failure) {
      return Optional.of(ClusterErrors.translate(failure, Optional.of(call.access())));
    }
  }

  private static DeleteCondition condition(
      Optional<String> etag, Optional<String> size, Optional<String> modified) {
    DeleteCondition condition =
        new DeleteCondition(
            etag,
            size.map(Longs::tryParse),
            modified.flatMap(
                text -> Timestamps.parseHttp(text).or(() -> Timestamps.parseXml(text))));
    if (condition.size().isPresent() != size.isPresent()
        || condition.modified().isPresent() != modified.isPresent()) {
      throw S3Error.INVALID_ARGUMENT.exception("The size or time of the condition is not valid.");
    }
    return condition;
  }
}
