package io.leasefs.s3.store;

import io.leasefs.common.model.ObjectLock;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import java.time.Instant;
import java.util.Optional;

/**
 * The terms without which a write must not happen: its If-Match and If-None-Match headers, and the
 * lock and ACL of the new object.
 */
public record WriteCondition(
    Optional<String> ifMatch, Optional<String> ifNoneMatch, ObjectLock lock, ObjectAcl acl) {
  public static WriteCondition of(S3Request request) {
    return new WriteCondition(
        request.header("if-match"),
        request.header("if-none-match"),
        ObjectLock.NONE,
        ObjectAcl.of(request));
  }

  public WriteCondition withLock(ObjectLock added) {
    return new WriteCondition(ifMatch, ifNoneMatch, added, acl);
  }

  /** Adds what was asked for when an upload began. */
  WriteCondition completing(Upload upload, Instant now) {
    return new WriteCondition(
        ifMatch,
        ifNoneMatch,
        upload.plan().lockAt(now),
        acl == ObjectAcl.PRIVATE ? acl : upload.plan().acl());
  }

  /** Whether the write does not depend on the current object. */
  public boolean isNone() {
    return ifMatch.isEmpty() && ifNoneMatch.isEmpty();
  }

  /** Fails unless the condition holds for the current object. */
  void check(Optional<StoredObject> current) {
    if (ifMatch.isPresent() && current.isEmpty()) {
      throw S3Error.NO_SUCH_KEY.exception("If-Match requires an existing object.");
    }
    current.ifPresent(object -> {
      if (!object.matches(ifMatch.orElse("*")) || ifNoneMatch.filter(object::matches).isPresent()) {
        throw S3Exception.preconditionFailed();
      }
    });
  }
}
