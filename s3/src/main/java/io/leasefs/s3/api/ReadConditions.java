package io.leasefs.s3.api;

import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.store.StoredObject;
import java.util.Optional;

/**
 * Evaluates the four conditional headers of a read, in which an ETag takes precedence over a time.
 *
 * @param prefix what precedes {@code if-} in their names
 */
record ReadConditions(S3Request request, String prefix, StoredObject object) {

  boolean fail() {
    return matches("if-match")
        .map(match -> !match)
        .or(() -> isModifiedSince("if-unmodified-since"))
        .orElse(false);
  }

  boolean isNotModified() {
    return matches("if-none-match")
        .or(() -> isModifiedSince("if-modified-since").map(modified -> !modified))
        .orElse(false);
  }

  /** Whether a Range header applies. If-Range asks for the whole object if it has changed. */
  boolean allowsRange() {
    return request
        .header("if-range")
        .map(value ->
            value.equals(object.quotedEtag())
                || value.equals(Timestamps.http(object.lastModifiedMillis())))
        .orElse(true);
  }

  private Optional<Boolean> matches(String header) {
    return request.header(prefix + header).map(object::matches);
  }

  private Optional<Boolean> isModifiedSince(String header) {
    return request
        .header(prefix + header)
        .flatMap(Timestamps::parseHttp)
        .map(time -> object.lastModifiedMillis() / 1000 > time.getEpochSecond());
  }
}
