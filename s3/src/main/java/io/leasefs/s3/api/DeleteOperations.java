package io.leasefs.s3.api;

import com.google.common.collect.Streams;
import com.google.common.primitives.Longs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.access.ClusterErrors;
import io.leasefs.s3.access.Permit;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.DeleteCondition;
import io.leasefs.s3.store.DeleteRequest;
import io.leasefs.s3.store.Deletion;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.Outcome;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;

/** DeleteObject and DeleteObjects. */
final class DeleteOperations {
  private static final int MAX_KEYS = 1000;

  /** A key of a batch, with the stores whose permissions its deletion may use. */
  private record Allowed(ObjectKey key, DeleteCondition condition, List<ObjectStore> stores) {}

  private DeleteOperations() {}

  static S3Response one(S3Call call) {
    S3Request request = call.request();
    DeleteCondition condition =
        condition(
            request.header("if-match"),
            request.header("x-amz-if-match-size"),
            request.header("x-amz-if-match-last-modified-time"));
    ObjectStore store = call.store();
    Deletion done =
        store.delete(List.of(request(call, store, call.key(), condition))).getFirst().get();
    S3Response response = S3Response.noContent();
    done.version().ifPresent(id -> response.header(S3Response.VERSION_ID, id.text()));
    return done.marker() ? response.header(S3Response.DELETE_MARKER, true) : response;
  }

  private static DeleteRequest request(
      S3Call call, ObjectStore store, ObjectKey key, DeleteCondition condition) {
    boolean versioned = call.access().view(key.bucket()).isVersioned() && !key.isDirectory();
    return new DeleteRequest(
        key, condition, versioned, () -> LockHeaders.bypasses(call, key, store));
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
    List<Outcome<Allowed>> keys = Outcome.each(objects, object -> authorize(call, object));
    IdentityHashMap<Allowed, Outcome<Deletion>> outcomes =
        deleteAll(call, keys.stream().filter(Outcome::succeeded).map(Outcome::get).toList());
    for (int i = 0; i < objects.size(); i++) {
      try {
        Allowed allowed = keys.get(i).get();
        Outcome<Deletion> outcome = outcomes.get(allowed);
        Deletion done = outcome == null ? Deletion.of(allowed.key) : outcome.get();
        if (!quiet) {
          addDeleted(result, objects.get(i), done);
        }
      } catch (S3Exception failure) {
        addError(result, objects.get(i), failure);
      } catch (LeaseFsException failure) {
        addError(
            result, objects.get(i), ClusterErrors.translate(failure, Optional.of(call.access())));
      }
    }
    return S3Response.of(result);
  }

  /** Like {@link Permit#attempt} for each key. */
  private static IdentityHashMap<Allowed, Outcome<Deletion>> deleteAll(
      S3Call call, List<Allowed> keys) {
    IdentityHashMap<Allowed, Outcome<Deletion>> outcomes = new IdentityHashMap<>();
    for (ObjectStore store : keys.stream().flatMap(it -> it.stores.stream()).distinct().toList()) {
      List<Allowed> rest =
          keys.stream()
              .filter(it -> it.stores.contains(store))
              .filter(
                  it -> !outcomes.containsKey(it) || Permit.isRefusal(outcomes.get(it).failure()))
              .toList();
      var requests = rest.stream().map(it -> request(call, store, it.key, it.condition)).toList();
      Streams.forEachPair(rest.stream(), store.delete(requests).stream(), outcomes::put);
    }
    return outcomes;
  }

  private static void addError(XmlWriter result, XmlElement object, S3Exception error) {
    begin(result, "Error", object)
        .add("Code", error.error().code())
        .add("Message", error.description())
        .end();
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

  private static Allowed authorize(S3Call call, XmlElement object) {
    DeleteCondition condition =
        condition(object.find("ETag"), object.find("Size"), object.find("LastModifiedTime"));
    Optional<String> version = object.find("VersionId");
    ObjectKey key =
        VersionOperations.key(call.bucket(), object.require("Key"), version, call.access());
    Action action = Action.DELETE_OBJECT.onVersion(version);
    return new Allowed(
        key,
        condition,
        call.access().namesOwnDirectory(action, key)
            ? List.of()
            : call.access().onObject(action, key).stores());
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
