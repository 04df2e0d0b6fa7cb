package io.leasefs.s3.store;

import io.leasefs.s3.protocol.S3Exception;
import java.time.Instant;
import java.util.Optional;

/** What an object must be for a delete to remove it. */
public record DeleteCondition(
    Optional<String> ifMatch, Optional<Long> size, Optional<Instant> modified) {
  public static final DeleteCondition NONE =
      new DeleteCondition(Optional.empty(), Optional.empty(), Optional.empty());

  void check(StoredObject object) {
    long seconds = Math.floorDiv(object.lastModifiedMillis(), 1000);
    if (!object.matches(ifMatch.orElse("*"))
        || size.orElse(object.size()) != object.size()
        || modified.map(Instant::getEpochSecond).orElse(seconds) != seconds) {
      throw S3Exception.preconditionFailed();
    }
  }

  boolean isNone() {
    return equals(NONE);
  }
}
