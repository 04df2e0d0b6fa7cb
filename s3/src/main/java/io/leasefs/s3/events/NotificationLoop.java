package io.leasefs.s3.events;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.access.BucketView;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.store.Setting;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a {@link Delivery} for each bucket and webhook whose lock is free. It leaves the webhooks
 * that it does not know to other gateways, and their cursors where they are.
 */
public final class NotificationLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NotificationLoop.class);
  private static final int POLL_SECONDS = 5;
  private static final int MAX_DELIVERIES = 1_000;
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final Supplier<SettingsReader> settings;
  private final Map<String, WebhookClient> webhooks = new HashMap<>();
  private final BlockingQueue<Boolean> wakeUps = new ArrayBlockingQueue<>(1);
  private final Thread thread =
      Thread.ofPlatform().daemon().name("s3-notifications").unstarted(this::run);

  /** By the names of their locks. */
  private final Map<String, Thread> deliveries = new ConcurrentHashMap<>();

  private volatile boolean closed;

  public NotificationLoop(
      Supplier<SettingsReader> settings, List<Webhook> named, MeterRegistry metrics) {
    this.settings = settings;
    named.forEach(webhook -> webhooks.put(webhook.name(), new WebhookClient(webhook, metrics)));
  }

  public void start() {
    if (!webhooks.isEmpty()) {
      thread.start();
    }
  }

  public Set<String> names() {
    return webhooks.keySet();
  }

  /** Looks for new configurations now instead of at the next poll. */
  public void wakeUp() {
    var _ = wakeUps.offer(true);
  }

  private void run() {
    try {
      while (!closed) {
        deliveries.values().removeIf(delivery -> !delivery.isAlive());
        logFailure("", this::elect);
        var _ = wakeUps.poll(POLL_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException stopping) {
      // The gateway is stopping.
    }
  }

  private void elect() {
    SetMultimap<String, String> served = HashMultimap.create();
    for (BucketView view : settings.get().having(Setting.NOTIFICATION)) {
      FileStatus bucket = view.directory().orElseThrow();
      for (String name : view.settings().notifications().webhooks()) {
        WebhookClient webhook = webhooks.get(name);
        if (webhook != null && view.settings().notifier().isPresent()) {
          LeaseFs fs = view.settings().notifier().get().user().client();
          logFailure(bucket.path().name(), () -> campaign(fs, bucket, webhook));
        }
        if (deliveries.containsKey(lockName(bucket, name))) {
          served.put(name, bucket.path().name());
        }
      }
    }
    webhooks.forEach((name, webhook) -> webhook.retain(served.get(name)));
  }

  private static String lockName(FileStatus bucket, String webhook) {
    return "s3-events/" + bucket.id().value() + "/" + webhook;
  }

  private void campaign(LeaseFs fs, FileStatus bucket, WebhookClient webhook) {
    String name = lockName(bucket, webhook.name());
    if (closed || deliveries.containsKey(name) || fs.locks().get(name).isPresent()) {
      return;
    }
    if (deliveries.size() >= MAX_DELIVERIES) {
      throw LeaseFsException.invalid(
          "this gateway serves " + MAX_DELIVERIES + " pairs of bucket and webhook; start another");
    }
    // Without this permission the cursor could not be saved.
    fs.checkAccess(bucket.path().text(), FileMode.WRITE);
    fs.locks()
        .tryAcquire(name)
        .map(lock -> new Delivery(settings, webhook, fs, lock, bucket))
        .ifPresent(delivery -> deliveries.put(name, Thread.ofVirtual().name(name).start(delivery)));
  }

  private void logFailure(String bucket, Runnable work) {
    try {
      work.run();
    } catch (RuntimeException e) {
      boolean standby =
          e instanceof LeaseFsException known && known.reason() == ErrorReason.READ_ONLY_MIRROR;
      if (!closed && !standby) {
        LOG.warn("events are not being delivered bucket={} error={}", bucket, Causes.describe(e));
      }
    }
  }

  /** Gives the deliveries a moment to save their cursors and release their locks. */
  @Override
  public void close() {
    closed = true;
    long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
    for (Iterable<Thread> threads : List.of(List.of(thread), deliveries.values())) {
      threads.forEach(Thread::interrupt);
      for (Thread one : threads) {
        Uninterruptibles.joinUninterruptibly(
            one, deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    }
    webhooks.values().forEach(WebhookClient::close);
  }
}
