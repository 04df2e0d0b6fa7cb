package io.leasefs.s3.api;

import com.google.common.base.Ascii;
import com.google.common.base.Enums;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.s3.auth.Authenticator;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The headers of object lock, in requests and in answers. */
final class LockHeaders {
  private static final String MODE = "x-amz-object-lock-mode";
  private static final String UNTIL = "x-amz-object-lock-retain-until-date";
  private static final String HOLD = "x-amz-object-lock-legal-hold";

  private LockHeaders() {}

  /** The lock that a request gives its new object. Fails unless the caller may set it. */
  static ObjectLock sent(S3Call call) {
    S3Request request = call.request();
    Optional<String> mode = request.header(MODE);
    Optional<String> until = request.header(UNTIL);
    Optional<String> hold = request.header(HOLD);
    if (mode.isPresent() != until.isPresent()) {
      throw invalid(MODE + " and " + UNTIL + " must be given together");
    }
    ObjectLock lock =
        new ObjectLock(
            mode.map(name -> retention(name, until.orElseThrow(), LockHeaders::invalid)),
            hold.map(status -> isOn(status, LockHeaders::invalid)).orElse(false),
            hold.equals(Optional.of("OFF")));
    if (mode.isPresent()) {
      require(call, Action.PUT_OBJECT_RETENTION, "s3:PutObjectRetention");
    }
    if (lock.legalHold()) {
      require(call, Action.PUT_OBJECT_LEGAL_HOLD, "s3:PutObjectLegalHold");
    }
    if (!lock.isNone()) {
      // The master checks this too, but only once the content has been uploaded.
      LockOperations.requireLockedBucket(call);
    }
    return lock;
  }

  /** What a policy can test of a request's retention. Its other headers are facts as they are. */
  static Map<ConditionKey, String> facts(S3Request request) {
    return request
        .header(UNTIL)
        .flatMap(Timestamps::parseXml)
        .map(LockHeaders::facts)
        .orElse(Map.of());
  }

  /** A date that was meant to be whole days away counts as that, whatever the client's clock. */
  static Map<ConditionKey, String> facts(Instant until) {
    long seconds = Duration.between(Instant.now().plus(Authenticator.MAX_SKEW), until).toSeconds();
    return Map.of(
        ConditionKey.LOCK_UNTIL, Long.toString(until.getEpochSecond()),
        ConditionKey.LOCK_DAYS,
            Long.toString(Math.ceilDiv(seconds, Duration.ofDays(1).toSeconds())));
  }

  private static void require(S3Call call, Action action, String name) {
    if (!call.access().allows(action, call.key(), call.store())) {
      throw S3Error.ACCESS_DENIED.exception(
          "The key's rights or the bucket's policy do not allow " + name + " with this lock.");
    }
  }

  private static S3Exception invalid(String why) {
    return S3Error.INVALID_ARGUMENT.exception("The object lock is not valid: " + why + ".");
  }

  /** Adds those parts of an object's lock that the caller may read. */
  static void add(S3Response response, S3Call call, ObjectLock lock) {
    lock.retention()
        .filter(_ -> call.access().allows(Action.GET_OBJECT_RETENTION, call.key(), call.store()))
        .ifPresent(retention ->
            response
                .header(MODE, retention.mode())
                .header(UNTIL, Timestamps.exactXml(retention.until())));
    if ((lock.legalHold() || lock.holdReleased())
        && call.access().allows(Action.GET_OBJECT_LEGAL_HOLD, call.key(), call.store())) {
      response.header(HOLD, lock.legalHold() ? "ON" : "OFF");
    }
  }

  /**
   * Whether a request asks to bypass a governance retention, and the gateway's rules let it do so
   * with this store. The master then checks the store's identity.
   */
  static boolean bypasses(S3Call call, ObjectKey key, ObjectStore store) {
    return isTrue(call.request(), "x-amz-bypass-governance-retention")
        && call.access().allows(Action.BYPASS_GOVERNANCE_RETENTION, key, store);
  }

  static boolean enablesLock(S3Request request) {
    return isTrue(request, "x-amz-bucket-object-lock-enabled");
  }

  private static boolean isTrue(S3Request request, String name) {
    String value = Ascii.toLowerCase(request.header(name).orElse("false"));
    if (!value.matches("true|false")) {
      throw S3Error.INVALID_ARGUMENT.exception(name + " must be true or false.");
    }
    return value.equals("true");
  }

  /** Parses values that a header and a document have in common, but with different errors. */
  static Retention retention(String mode, String until, Function<String, S3Exception> error) {
    Retention retention =
        new Retention(
            mode(mode, error),
            Timestamps.parseXml(until)
                .orElseThrow(() -> error.apply("the date must be like 2030-01-31T00:00:00Z")));
    if (!retention.until().isAfter(Instant.now())) {
      throw S3Error.INVALID_ARGUMENT.exception("The retention must end in the future.");
    }
    return retention;
  }

  static RetentionMode mode(String name, Function<String, S3Exception> error) {
    return Enums.getIfPresent(RetentionMode.class, name)
        .toJavaUtil()
        .orElseThrow(() -> error.apply("the mode must be GOVERNANCE or COMPLIANCE"));
  }

  static boolean isOn(String status, Function<String, S3Exception> error) {
    if (!status.matches("ON|OFF")) {
      throw error.apply("a legal hold must be ON or OFF");
    }
    return status.equals("ON");
  }
}
