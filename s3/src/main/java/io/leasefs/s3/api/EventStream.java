package io.leasefs.s3.api;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.protocol.ObjectEvent;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.settings.EventFilter;
import io.leasefs.s3.store.ObjectEvents;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The answer to ListenBucketNotification. It lasts for as long as the caller may list. */
final class EventStream implements S3Response.Stream {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final S3Call call;
  private final EventFilter filter;
  private final Supplier<Authorizer> readmission;
  private final ObjectEvents events;
  private FileStatus bucket;
  private boolean withVersions;
  private long keptAliveNanos = System.nanoTime() - INTERVAL.toNanos();

  EventStream(S3Call call, EventFilter filter, Supplier<Authorizer> readmission) {
    this.call = call;
    this.filter = filter;
    this.readmission = readmission;
    this.bucket = SettingOperations.directory(call);
    this.events = call.store().events(bucket);
  }

  @Override
  public void writeTo(Consumer<String> out) {
    while (true) {
      keepAlive(out);
      if (events.await(INTERVAL)) {
        authorize();
        events.drain(bucket, filter::reaches, event -> write(event, out));
      }
    }
  }

  private void write(ObjectEvent event, Consumer<String> out) {
    keepAlive(out);
    if (filter.selects(event)) {
      ObjectEvent shown = withVersions ? event : event.withoutVersion();
      out.accept(shown.toListenerJson(ObjectEvents.sourceOf(bucket)) + "\n");
    }
  }

  /** Only a write shows that the client has gone. */
  private void keepAlive(Consumer<String> out) {
    if (System.nanoTime() - keptAliveNanos >= INTERVAL.toNanos()) {
      authorize();
      out.accept(call.request().parameter("ping").isPresent() ? "{\"Records\":[]}\n" : " ");
      keptAliveNanos = System.nanoTime();
    }
  }

  private void authorize() {
    Authorizer access = readmission.get();
    if (!allows(access, Action.LISTEN_BUCKET_NOTIFICATION)) {
      throw Authorizer.denied();
    }
    withVersions = allows(access, Action.LIST_BUCKET_VERSIONS);
    bucket =
        access
            .view(call.bucket())
            .directory()
            .filter(now -> now.id().equals(bucket.id()))
            .orElseThrow(call.bucket()::missing);
  }

  /** Whether the caller may list the prefix with the file permissions that the stream has. */
  private boolean allows(Authorizer access, Action action) {
    try {
      access.checkReach(call.bucket());
      return access
          .onBucket(action, call.bucket(), Permissions.listingFacts(action, call.request()))
          .includes(call.store());
    } catch (S3Exception denied) {
      return false;
    }
  }
}
