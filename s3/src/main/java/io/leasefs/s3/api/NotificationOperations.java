package io.leasefs.s3.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.settings.EventFilter;
import io.leasefs.s3.settings.NotificationRules;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Stores and returns a bucket's notification configuration, and streams its events to a client.
 *
 * @param known the names of the gateway's webhooks
 * @param listeners has a permit for each further client that may listen
 * @param readmission authenticates the request again with the current keys, or fails
 */
public record NotificationOperations(
    Set<String> known, Runnable onChange, Semaphore listeners, Supplier<Authorizer> readmission) {
  S3Response get(S3Call call) {
    return call.store()
        .buckets()
        .setting(call.bucket(), Setting.NOTIFICATION)
        .filter(_ -> call.settings().notifier().isPresent())
        .map(stored -> S3Response.of("application/xml", stored.document().getBytes(UTF_8)))
        .orElseGet(() -> DefaultSettings.empty(call, NotificationRules.ROOT));
  }

  S3Response put(S3Call call) {
    FileStatus bucket = SettingOperations.directory(call);
    byte[] document =
        NotificationRules.withIds(
                RequestContent.xml(call, NotificationRules.ROOT),
                () -> UUID.randomUUID().toString())
            .toDocument();
    Set<String> webhooks = NotificationRules.parse(document).webhooks();
    for (String name : webhooks) {
      // One that is in use may be another gateway's.
      if (!known.contains(name) && call.settings().notifications().of(name).isEmpty()) {
        throw S3Error.INVALID_ARGUMENT.exception(
            "The gateway has no webhook '" + name + "'. Its operator names them with --webhooks.");
      }
    }
    StoredSetting setting =
        call.access().caller().sign(bucket, Setting.NOTIFICATION, SettingOperations.text(document));
    call.access().caller().store().cursors(bucket).configure(setting, webhooks);
    onChange.run();
    return S3Response.ok();
  }

  /** MinIO's ListenBucketNotification. The answer ends only with a failure. */
  S3Response listen(S3Call call) {
    S3Request request = call.request();
    EventFilter filter =
        EventFilter.of(
            Splitter.on(S3Request.VALUE_SEPARATOR).splitToList(request.text(S3Request.REPEATABLE)),
            request.text("prefix"),
            request.text("suffix"));
    EventStream events = new EventStream(call, filter, readmission);
    if (!listeners.tryAcquire()) {
      throw S3Error.SERVICE_UNAVAILABLE.exception("Too many clients are listening. Try again.");
    }
    return S3Response.ok().header("Content-Type", "text/event-stream").stream(
        events, listeners::release);
  }
}
