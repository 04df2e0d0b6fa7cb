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
import io.leasefs.s3.store.ObjectKey;
import java.util.List;
import java.util.Optional;

/** DeleteObject and DeleteObjects. */
final class DeleteOperations {
  private static final int MAX_KEYS = 1000;

  private DeleteOperations() {}

  static S3Response one(S3Call call) {
    S3Request request = call.request();
    call.store()
        .delete(
            call.key(),
            condition(
                request.header("if-match"),
                request.header("x-amz-if-match-size"),
                request.header("x-amz-if-match-last-modified-time")));
    return S3Response.noContent();
  }

  static S3Response batch(S3Call call) {
    XmlElement request =
        XmlElement.parse(
            RequestContent.document(call, ChecksumHeaders.sent(call.request())), "Delete");
    List<XmlElement> objects = request.all("Object");
    if (objects.isEmpty() || objects.size() > MAX_KEYS) {
      throw XmlElement.malformed("it must list 1 to " + MAX_KEYS + " objects");
    }
    objects.forEach(object -> object.require("Key"));
    call.store().buckets().require(call.bucket());
    boolean quiet = request.find("Quiet").filter("true"::equals).isPresent();
    XmlWriter result = new XmlWriter("DeleteResult");
    Optional<S3Exception> failure = Optional.empty();
    for (XmlElement object : objects) {
      // After an outage each remaining key would wait for the same timeout, so they share its
      // error.
      if (failure.filter(error -> error.error() == S3Error.SERVICE_UNAVAILABLE).isEmpty()) {
        failure = delete(call, object);
      }
      if (failure.isPresent() || !quiet) {
        result
            .begin(failure.isPresent() ? "Error" : "Deleted")
            .add("Key", object.require("Key"))
            .addIfSet("VersionId", object.find("VersionId").orElse(""));
        failure.ifPresent(
            error -> result.add("Code", error.error().code()).add("Message", error.description()));
        result.end();
      }
    }
    return S3Response.of(result);
  }

  private static Optional<S3Exception> delete(S3Call call, XmlElement object) {
    try {
      object.find("VersionId").ifPresent(UnsupportedHeaders::checkVersion);
      DeleteCondition condition =
          condition(object.find("ETag"), object.find("Size"), object.find("LastModifiedTime"));
      ObjectKey key = new ObjectKey(call.bucket(), object.require("Key"));
      boolean versioned = object.find("VersionId").isPresent();
      Action action = versioned ? Action.DELETE_OBJECT_VERSION : Action.DELETE_OBJECT;
      if (call.access().namesOwnDirectory(action, key)) {
        return Optional.empty();
      }
      var _ =
          call.access()
              .onObject(action, key)
              .attempt(
                  store -> {
                    store.delete(key, condition);
                    return key;
                  });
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
