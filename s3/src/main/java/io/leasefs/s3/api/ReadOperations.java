package io.leasefs.s3.api;

import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.store.OpenObject;
import io.leasefs.s3.store.StoredObject;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** GetObject and HeadObject. */
final class ReadOperations {
  private ReadOperations() {}

  static S3Response get(S3Call call) {
    OpenObject open = call.store().open(call.key());
    // A reader holds nothing until its first read, so only the body has to close it.
    return respond(call, open.object(), open::body);
  }

  static S3Response head(S3Call call) {
    return respond(call, call.store().head(call.key()), _ -> _ -> {});
  }

  private static S3Response respond(
      S3Call call, StoredObject found, Function<ByteRange, S3Response.Body> content) {
    S3Request request = call.request();
    // Clients that continue a download compare the answer's ETag with the one that they have sent.
    StoredObject object =
        request
            .header("if-match")
            .or(() -> request.header("if-range"))
            .or(() -> request.header("if-none-match"))
            .map(found::asNamedIn)
            .orElse(found);
    call.access().checkSameTags(call.key(), object);
    // Anyone could otherwise have a public object served as a web page.
    if (call.access().isAnonymous()
        && request.query().keySet().stream().anyMatch(name -> name.startsWith("response-"))) {
      throw S3Error.INVALID_REQUEST.exception("The response- parameters need a signed request.");
    }
    ReadConditions conditions = new ReadConditions(request, "", object);
    if (conditions.fail()) {
      throw S3Exception.preconditionFailed();
    }
    if (conditions.isNotModified()) {
      return describe(new S3Response(304), call, object);
    }
    boolean byPart = request.parameter("partNumber").isPresent();
    List<ByteRange> parts = byPart ? object.metadata().parts().ranges() : List.of();
    Optional<ByteRange> range =
        byPart
            ? part(request, parts, object.size())
            : request
                .header("range")
                .filter(_ -> conditions.allowsRange())
                .flatMap(header -> ByteRange.ofHeader(header, object.size()));
    S3Response response = describe(new S3Response(range.isPresent() ? 206 : 200), call, object);
    range.ifPresent(
        selected -> response.header("Content-Range", selected.contentRange(object.size())));
    if (!parts.isEmpty()) {
      response.header("x-amz-mp-parts-count", parts.size());
    }
    if (request.header(ChecksumHeaders.MODE).filter("ENABLED"::equalsIgnoreCase).isPresent()) {
      if (range.isEmpty() || (byPart && parts.size() <= 1)) {
        ChecksumHeaders.add(response, object);
      } else if (byPart) {
        int number = MultipartOperations.partNumber(request);
        ChecksumHeaders.add(response, object, object.metadata().partChecksum(number));
      }
    }
    Tags tags = object.metadata().tags();
    if (!tags.isEmpty()
        && call.access()
            .allows(Operation.GET_OBJECT_TAGGING.action(request), call.key(), call.store())) {
      response.header("x-amz-tagging-count", tags.values().size());
    }
    LockHeaders.add(response, call, object.status().objectLock());
    ByteRange sent = range.orElse(new ByteRange(0, object.size()));
    return call.withExpiry(response, object).body(sent.length(), content.apply(sent));
  }

  /** An object that was not uploaded in parts is its own first part. */
  private static Optional<ByteRange> part(S3Request request, List<ByteRange> parts, long size) {
    int number = MultipartOperations.partNumber(request);
    if (request.header("range").isPresent()) {
      throw S3Error.INVALID_REQUEST.exception("A request cannot have both Range and partNumber.");
    }
    if (number > Math.max(1, parts.size())) {
      throw S3Error.INVALID_PART.exception("The object has no part " + number + ".");
    }
    return size == 0
        ? Optional.empty()
        : Optional.of(parts.isEmpty() ? new ByteRange(0, size) : parts.get(number - 1));
  }

  private static S3Response describe(S3Response response, S3Call call, StoredObject object) {
    S3Request request = call.request();
    VersionOperations.withVersion(response, call, object)
        .header("ETag", object.quotedEtag())
        .header("Last-Modified", Timestamps.http(object.lastModifiedMillis()))
        .header("Accept-Ranges", "bytes")
        .header(
            "content-type",
            object.status().isDirectory() ? "application/x-directory" : "application/octet-stream");
    object.metadata().headers().forEach(response::header);
    for (String name : ObjectHeaders.CONTENT) {
      request
          .parameter("response-" + name)
          .ifPresent(value -> response.header(name, S3Request.headerValue(name, value)));
    }
    return response;
  }
}
