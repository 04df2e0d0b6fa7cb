package io.leasefs.s3.lifecycle;

import com.google.common.collect.Comparators;
import com.google.common.collect.Sets;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.Causes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.access.Account;
import io.leasefs.s3.access.BucketSettings;
import io.leasefs.s3.access.BucketView;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.EventCursors;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the rules of the buckets whose locks this gateway holds, a step of each in turn.
 *
 * <p>There is a lock per bucket because only gateways that have the key which set the rules can
 * apply them. It prevents duplicate work. Safety does not depend on it: the master deletes an
 * object only if it and the rules are unchanged.
 */
public final class LifecycleLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LifecycleLoop.class);
  private static final String LOCK_PREFIX = "s3-lifecycle/";
  private static final Duration MAX_POLL_INTERVAL = Duration.ofMinutes(1);
  private static final Duration STEP_PAUSE = Duration.ofMillis(20);
  private static final int PASSES_PER_DAY = 24;

  /** A bucket's lock, and the current pass over one version of its settings. */
  private record Job(
      FencedLock lock, FileStatus directory, ExpiryPass pass, LeaseFs client, long startedNanos) {}

  private final Supplier<SettingsReader> settings;
  private final Duration day;
  private final Duration pollInterval;
  private final Counter expiredObjects;
  private final Counter expiredUploads;
  private final Counter expiredVersions;
  private final BlockingQueue<Boolean> wakeUps = new ArrayBlockingQueue<>(1);
  private final Thread thread =
      Thread.ofPlatform().daemon().name("s3-lifecycle").unstarted(this::run);

  /** Used only by {@link #thread}. */
  private final Map<FileId, Job> jobs = new LinkedHashMap<>();

  private volatile boolean closed;
  private final AtomicBoolean keysChanged = new AtomicBoolean();

  /** Takes the length of a rule's day. */
  public LifecycleLoop(Supplier<SettingsReader> settings, Duration day, MeterRegistry metrics) {
    this.settings = settings;
    this.day = day;
    this.pollInterval = Comparators.min(day.dividedBy(10), MAX_POLL_INTERVAL);
    this.expiredObjects = metrics.counter("leasefs.s3.expired", "kind", "object");
    this.expiredUploads = metrics.counter("leasefs.s3.expired", "kind", "upload");
    this.expiredVersions = metrics.counter("leasefs.s3.expired", "kind", "version");
  }

  public void start() {
    thread.start();
  }

  /** Looks for new rules now instead of at the next poll. */
  public void wakeUp() {
    var _ = wakeUps.offer(true);
  }

  /** Ends the passes in progress, because their keys may have been removed or limited. */
  public void keysChanged() {
    keysChanged.set(true);
    wakeUp();
  }

  private void run() {
    try {
      while (!closed) {
        long pollAt = System.nanoTime() + pollInterval.toNanos();
        logFailure("", this::elect);
        Set<FileId> failed = new HashSet<>();
        ExpiryTime time = new ExpiryTime();
        do {
          Thread.sleep(STEP_PAUSE);
        } while (stepAll(failed, time) && wakeUps.isEmpty() && System.nanoTime() - pollAt < 0);
        var _ = wakeUps.poll(pollAt - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException stopping) {
      // Closing the clients releases the locks.
    }
  }

  /**
   * Takes the free locks of buckets that have rules, releases the others, and begins due passes.
   */
  private void elect() {
    if (keysChanged.getAndSet(false)) {
      jobs.values().forEach(job -> logFailure(job.directory().path().name(), job.lock()::close));
      jobs.clear();
    }
    Set<FileId> wanted = new HashSet<>();
    for (BucketView view : settings.get().withLifecycleRules()) {
      FileStatus directory = view.directory().orElseThrow();
      wanted.add(directory.id());
      logFailure(directory.path().name(), () -> campaign(directory, view.settings()));
    }
    for (FileId obsolete : List.copyOf(Sets.difference(jobs.keySet(), wanted))) {
      Objects.requireNonNull(jobs.remove(obsolete)).lock().close();
    }
  }

  private void campaign(FileStatus directory, BucketSettings rules) {
    Account account = rules.expirer().orElseThrow();
    Job job = jobs.get(directory.id());
    Optional<FencedLock> lock =
        job != null && job.lock().isHeld()
            ? Optional.of(job.lock())
            : account.user().client().locks().tryAcquire(LOCK_PREFIX + directory.id().value());
    if (job != null && !job.lock().isHeld()) {
      job.lock().close();
    }
    if (lock.isEmpty()) {
      jobs.remove(directory.id());
    } else if (job == null || !isSame(job.directory(), directory) || isDue(job)) {
      ExpiryPass pass =
          new ExpiryPass(account.store().expirations(directory), rules.lifecycle().withDay(day));
      jobs.put(
          directory.id(),
          new Job(lock.get(), directory, pass, account.user().client(), System.nanoTime()));
    } else {
      jobs.put(
          directory.id(),
          new Job(lock.get(), directory, job.pass(), job.client(), job.startedNanos()));
    }
  }

  private boolean isDue(Job job) {
    return job.pass().isDone()
        && System.nanoTime() - job.startedNanos() >= day.toNanos() / PASSES_PER_DAY;
  }

  private static boolean isSame(FileStatus before, FileStatus now) {
    return before.path().equals(now.path())
        && EventCursors.settingsOf(before).equals(EventCursors.settingsOf(now));
  }

  /** Returns whether there was work. A job that has failed waits for the next poll. */
  private boolean stepAll(Set<FileId> failed, ExpiryTime time) {
    boolean worked = false;
    for (Job job : jobs.values()) {
      FileStatus directory = job.directory();
      if (!closed
          && !job.pass().isDone()
          && job.lock().isHeld()
          && !failed.contains(directory.id())) {
        worked = true;
        if (!logFailure(directory.path().name(), () -> step(job, time))) {
          failed.add(directory.id());
        }
      }
    }
    return worked;
  }

  private void step(Job job, ExpiryTime time) {
    Bucket bucket = new Bucket(job.directory().path().name());
    if (settings
        .get()
        .read(bucket, Optional.empty())
        .directory()
        .filter(now -> isSame(job.directory(), now))
        .isEmpty()) {
      wakeUp();
      return;
    }
    long now =
        time.get(
            System.nanoTime(),
            () ->
                LeaseFs.join(job.client().admin().status())
                    .timeForExpiry(System.currentTimeMillis()));
    ExpiryPass.Deleted deleted = job.pass().step(now);
    expiredObjects.increment(deleted.objects());
    expiredUploads.increment(deleted.uploads());
    expiredVersions.increment(deleted.versions());
    if (deleted.objects() + deleted.uploads() + deleted.versions() > 0) {
      LOG.info(
          "expired bucket={} objects={} uploads={} versions={}",
          bucket.name(),
          deleted.objects(),
          deleted.uploads(),
          deleted.versions());
    }
  }

  /** Returns whether the work succeeded. */
  private boolean logFailure(String bucket, Runnable work) {
    try {
      work.run();
      return true;
    } catch (RuntimeException e) {
      if (!closed) {
        LOG.warn("lifecycle rules were not applied bucket={} error={}", bucket, Causes.describe(e));
      }
      return false;
    }
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }
}
