package io.leasefs.s3.events;

import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.Causes;
import io.leasefs.common.model.Backoff;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.access.BucketView;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.protocol.ObjectEvent;
import io.leasefs.s3.settings.NotificationRules.Rule;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.EventCursors;
import io.leasefs.s3.store.ObjectEvents;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one bucket's events to one webhook, in order, for as long as it holds their lock.
 *
 * <p>The saved cursor never passes a change before the webhook has accepted all its events. So a
 * delivery can end at any point, and the next one continues from that cursor.
 */
final class Delivery implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(Delivery.class);
  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration IDLE_WAIT = Duration.ofSeconds(5);
  private static final int MAX_RETRIES = 8;
  private static final Backoff RETRIES =
      new Backoff(Duration.ofMillis(250).toNanos(), Duration.ofSeconds(10).toNanos());

  private final Supplier<SettingsReader> settings;
  private final WebhookClient webhook;
  private final LeaseFs fs;
  private final FencedLock lock;
  private final String name;
  private FileStatus bucket;
  private List<Rule> rules = List.of();
  private boolean hasTurn;
  private long savedChanges;
  private long savedNanos = System.nanoTime();

  Delivery(
      Supplier<SettingsReader> settings,
      WebhookClient webhook,
      LeaseFs fs,
      FencedLock lock,
      FileStatus bucket) {
    this.settings = settings;
    this.webhook = webhook;
    this.fs = fs;
    this.lock = lock;
    this.bucket = bucket;
    this.name = bucket.path().name();
  }

  @Override
  public void run() {
    try (lock) {
      follow(ObjectEvents.after(fs, bucket, new EventCursors(fs, bucket).read(webhook.name())));
    } catch (CancellationException ended) {
      LOG.debug("delivery ended webhook={} bucket={}", webhook.name(), name);
    } catch (RuntimeException e) {
      LOG.warn(
          "delivery paused webhook={} bucket={} error={}",
          webhook.name(),
          name,
          Causes.describe(e));
    }
  }

  private void follow(ObjectEvents events) {
    try {
      while (true) {
        step(events);
      }
    } catch (InterruptedException | RuntimeException e) {
      endTurn();
      if (Thread.interrupted() || !(e instanceof RuntimeException failure)) {
        // The gateway is stopping.
        save(events);
        return;
      }
      if (!(failure instanceof CancellationException)) {
        refresh(); // The reason may be that the bucket is gone.
      }
      throw failure;
    }
  }

  private void step(ObjectEvents events) throws InterruptedException {
    if (events.await(events.changes() > savedChanges ? SAVE_INTERVAL : IDLE_WAIT)) {
      takeTurn(events);
    }
    // After the changes were read, so that the rules are at least as new as they are.
    refresh();
    events.drain(
        bucket,
        key -> rules.stream().anyMatch(rule -> rule.filter().reaches(key)),
        event -> send(event, events));
    endTurn();
    saveIfDue(events);
  }

  private void send(ObjectEvent event, ObjectEvents events) {
    if (event.type() == ObjectEvent.EventType.RESCAN) {
      webhook.rescans.increment();
      LOG.warn(
          "changes are not on record, so objects are sent again and removals may be missing webhook={} bucket={} prefix={}",
          webhook.name(),
          name,
          event.key());
    }
    for (String message : messages(event)) {
      for (int failures = 0; !post(message); failures++) {
        saveIfDue(events);
        if (failures == MAX_RETRIES) {
          // This frees the turn and the lock. Another gateway may be able to reach the webhook.
          throw new CancellationException();
        }
        LockSupport.parkNanos(RETRIES.pauseNanos(failures));
      }
    }
    saveIfDue(events);
  }

  /** One for each rule that selects the event. A notice names no rule, so it is sent once. */
  private List<String> messages(ObjectEvent event) {
    return rules.stream()
        .filter(rule -> rule.filter().selects(event))
        .map(rule -> event.toJson(ObjectEvents.sourceOf(bucket), rule.id()))
        .distinct()
        .toList();
  }

  private boolean post(String message) {
    if (Thread.currentThread().isInterrupted() || !lock.isHeld()) {
      throw new CancellationException();
    }
    return webhook.post(name, message);
  }

  private void saveIfDue(ObjectEvents events) {
    if (System.nanoTime() - savedNanos >= SAVE_INTERVAL.toNanos()
        && (hasTurn || events.changes() > savedChanges)) {
      refresh();
      save(events);
      savedNanos = System.nanoTime();
    }
  }

  private void save(ObjectEvents events) {
    if (lock.isHeld() && events.changes() > savedChanges) {
      new EventCursors(fs, bucket).save(webhook.name(), events.cursor());
      savedChanges = events.changes();
    }
  }

  private void takeTurn(ObjectEvents events) throws InterruptedException {
    hasTurn = webhook.turns.tryAcquire(0, TimeUnit.SECONDS);
    if (!hasTurn) {
      events.putBack();
      webhook.turns.acquire();
      hasTurn = true;
      var _ = events.await(Duration.ZERO);
    }
  }

  private void endTurn() {
    if (hasTurn) {
      hasTurn = false;
      webhook.turns.release();
    }
  }

  /** Reads the rules again, and ends the delivery if it is no longer this one's job. */
  private void refresh() {
    BucketView view = settings.get().read(new Bucket(name), Optional.empty());
    if (view.directory().filter(now -> now.id().equals(bucket.id())).isEmpty()) {
      throw bucketGone();
    }
    bucket = view.directory().orElseThrow();
    rules = view.settings().notifications().of(webhook.name());
    if (rules.isEmpty()
        || !lock.isHeld()
        || view.settings().notifier().filter(it -> it.user().client() == fs).isEmpty()) {
      throw new CancellationException();
    }
  }

  /** Nothing can store what is left to send, so the receiver is told once. */
  private CancellationException bucketGone() {
    LOG.warn(
        "the bucket was deleted or renamed; its last events may be missing webhook={} bucket={}",
        webhook.name(),
        name);
    messages(ObjectEvent.notice(ObjectEvent.EventType.REMOVALS_MISSING, "", Instant.now()))
        .forEach(this::post);
    return new CancellationException();
  }
}
