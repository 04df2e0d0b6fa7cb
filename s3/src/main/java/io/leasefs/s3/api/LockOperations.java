package io.leasefs.s3.api;

import com.google.common.primitives.Ints;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.DefaultRetention.Unit;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.Versioning;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.ObjectKey;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** The operations of object lock. The master enforces the locks. */
final class LockOperations {
  private static final String CONFIGURATION = "ObjectLockConfiguration";
  private static final int MAX_YEARS = 100;
  private static final int MAX_DAYS = 36_500;

  private LockOperations() {}

  static S3Response getConfiguration(S3Call call) {
    Versioning versioning = call.store().buckets().require(call.bucket()).versioning();
    if (!versioning.objectLock()) {
      throw DefaultSettings.absent(call, S3Error.OBJECT_LOCK_CONFIGURATION_NOT_FOUND_ERROR);
    }
    XmlWriter xml = new XmlWriter(CONFIGURATION).add("ObjectLockEnabled", "Enabled");
    versioning.defaultRetention().ifPresent(rule -> describe(xml, rule));
    return S3Response.of(xml);
  }

  /** Another interface may have set a part of a day, which is rounded up. */
  private static void describe(XmlWriter xml, DefaultRetention rule) {
    xml.begin("Rule").begin("DefaultRetention").add("Mode", rule.mode());
    if (rule.unit() == Unit.YEARS) {
      xml.add("Years", rule.count());
    } else {
      xml.add("Days", Math.ceilDiv(rule.duration().toSeconds(), Duration.ofDays(1).toSeconds()));
    }
  }

  static S3Response putConfiguration(S3Call call) {
    XmlElement document = RequestContent.xml(call, CONFIGURATION).only("ObjectLockEnabled", "Rule");
    if (!document.require("ObjectLockEnabled").equals("Enabled")) {
      throw XmlElement.malformed("ObjectLockEnabled must be Enabled");
    }
    call.store()
        .buckets()
        .enableLock(call.bucket(), document.child("Rule").map(LockOperations::defaultIn));
    return S3Response.ok();
  }

  private static DefaultRetention defaultIn(XmlElement rule) {
    XmlElement retention =
        rule.only("DefaultRetention")
            .child("DefaultRetention")
            .orElseThrow(() -> XmlElement.malformed("Rule has no DefaultRetention"))
            .onlyValues("Mode", "Days", "Years");
    RetentionMode mode = LockHeaders.mode(retention.require("Mode"), XmlElement::malformed);
    boolean inYears = retention.child("Years").isPresent();
    if (inYears == retention.child("Days").isPresent()) {
      throw XmlElement.malformed("DefaultRetention must have either Days or Years");
    }
    Integer count = Ints.tryParse(retention.require(inYears ? "Years" : "Days").strip());
    if (count == null || count < 1 || count > (inYears ? MAX_YEARS : MAX_DAYS)) {
      throw S3Error.INVALID_RETENTION_PERIOD.exception(
          "A default retention lasts from 1 day to " + MAX_YEARS + " years.");
    }
    return new DefaultRetention(mode, count, inYears ? Unit.YEARS : Unit.DAYS);
  }

  static S3Response getRetention(S3Call call) {
    Retention retention =
        lockOf(call)
            .retention()
            .orElseThrow(() ->
                S3Error.NO_SUCH_OBJECT_LOCK_CONFIGURATION.exception(
                    "The object has no retention."));
    return S3Response.of(
        new XmlWriter("Retention")
            .add("Mode", retention.mode())
            .add("RetainUntilDate", Timestamps.exactXml(retention.until())));
  }

  /** An empty document removes the retention. */
  static S3Response putRetention(S3Call call) {
    XmlElement document =
        RequestContent.xml(call, "Retention").onlyValues("Mode", "RetainUntilDate");
    Optional<Retention> retention =
        document.children().isEmpty()
            ? Optional.empty()
            : Optional.of(
                LockHeaders.retention(
                    document.require("Mode"),
                    document.require("RetainUntilDate"),
                    XmlElement::malformed));
    requireLockedBucket(call);
    retention.ifPresent(it -> {
      call.access().addFacts(Map.of(ConditionKey.LOCK_MODE, it.mode().name()));
      call.access().addFacts(LockHeaders.facts(it.until()));
    });
    ObjectKey key = call.key();
    return call.access()
        .onDescribed(Action.PUT_OBJECT_RETENTION, key)
        .attempt(store -> {
          store.setRetention(key, retention, LockHeaders.bypasses(call, key, store));
          return S3Response.ok();
        });
  }

  static S3Response getLegalHold(S3Call call) {
    return S3Response.of(
        new XmlWriter("LegalHold").add("Status", lockOf(call).legalHold() ? "ON" : "OFF"));
  }

  static S3Response putLegalHold(S3Call call) {
    String status = RequestContent.xml(call, "LegalHold").onlyValues("Status").require("Status");
    boolean on = LockHeaders.isOn(status, XmlElement::malformed);
    requireLockedBucket(call);
    call.access().addFacts(Map.of(ConditionKey.LEGAL_HOLD, status));
    if (!call.access().allows(Action.PUT_OBJECT_LEGAL_HOLD, call.key(), call.store())) {
      throw Authorizer.denied();
    }
    call.store().setLegalHold(call.key(), on);
    return S3Response.ok();
  }

  private static ObjectLock lockOf(S3Call call) {
    ObjectLock lock = call.store().stat(call.key()).status().objectLock();
    requireLockedBucket(call);
    return lock;
  }

  static void requireLockedBucket(S3Call call) {
    if (!SettingOperations.directory(call).versioning().objectLock()) {
      throw S3Error.INVALID_REQUEST.exception("The bucket has no object lock configuration.");
    }
  }
}
