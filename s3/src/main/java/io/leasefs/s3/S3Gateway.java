package io.leasefs.s3;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Reloader;
import io.leasefs.s3.events.NotificationLoop;
import io.leasefs.s3.events.Webhook;
import io.leasefs.s3.lifecycle.LifecycleLoop;
import io.leasefs.s3.store.UploadExpiry;
import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.Health;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running gateway. It keeps no state, so any number can serve one cluster. */
public final class S3Gateway implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(S3Gateway.class);
  private static final Duration MAX_EXPIRY_INTERVAL = Duration.ofHours(1);
  private static final int MAX_LOGGED_PROBLEMS = 10;

  private final boolean secure;
  private final AdminServer admin;
  private final AccountTable accounts;
  private final LifecycleLoop lifecycle;
  private final NotificationLoop notifications;
  private volatile boolean stopping;
  private final HttpListener listener;
  private volatile Supplier<Health> health = () -> Health.STARTING;
  private final List<Reloader> reloaders = new CopyOnWriteArrayList<>();

  /** Stop the running parts, the newest first. */
  private final Deque<Runnable> stops = new ConcurrentLinkedDeque<>();

  private S3Gateway(GatewayConfig config, List<Webhook> webhooks) {
    secure = config.cluster().credentials().isPresent();
    PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new JvmMemoryMetrics().bindTo(metrics);
    admin = AdminServer.start(config.admin(), () -> health.get(), metrics);
    stops.push(admin::close);
    try {
      accounts = new AccountTable(config);
      stops.push(accounts::close);
      lifecycle =
          new LifecycleLoop(() -> accounts.current().settings(), config.lifecycleDay(), metrics);
      notifications = new NotificationLoop(() -> accounts.current().settings(), webhooks, metrics);
      stops.push(notifications::close);
      var services =
          new RequestRouter.Services(
              config,
              accounts,
              new BucketHosts(config),
              lifecycle::wakeUp,
              notifications,
              new Semaphore(HttpListener.MAX_LISTENERS),
              () -> stopping);
      listener =
          new HttpListener(config, new RequestHandler(services, new GatewayMetrics(metrics)));
      stops.push(listener::close);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    notifications.start();
    lifecycle.start();
    stops.push(lifecycle::close);
    Thread expiry =
        Thread.ofPlatform()
            .daemon()
            .name("s3-upload-expiry")
            .start(() -> expireUploads(accounts, config.uploadExpiry()));
    stops.push(expiry::interrupt);
    follow(new Reloader("HTTPS certificate", listener::reloadCertificate));
    ClusterProbe probe = new ClusterProbe(() -> accounts.current().servingClients());
    health = () -> ownFault().orElseGet(probe::health);
  }

  private Optional<Health> ownFault() {
    return unusable().isDone()
        ? Optional.of(Health.failing("unusable", String.valueOf(unusable().join().getMessage())))
        : listener.certificateExpiry().map(problem -> Health.failing("expired", problem));
  }

  /** Completes with the reason when only a new gateway can work, as after an eviction. */
  public CompletableFuture<LeaseFsException> unusable() {
    return accounts.unusable;
  }

  /** Fails if the cluster does not answer, or a port or a certificate cannot be used. */
  public static S3Gateway start(GatewayConfig config) {
    return start(config, List.of());
  }

  /** Likewise, for a gateway that delivers events to these webhooks. */
  public static S3Gateway start(GatewayConfig config, List<Webhook> webhooks) {
    return new S3Gateway(config, webhooks);
  }

  /** From now on, the access keys are those of this file. */
  public void followKeys(Path file) {
    follow(new Reloader("some access keys", () -> reloadKeys(file)));
  }

  /**
   * Applies the valid lines before it fails, so that a mistake does not keep a removed key valid.
   */
  private void reloadKeys(Path file) {
    List<LeaseFsException> problems = new ArrayList<>();
    List<AccessKey> keys = AccessKeys.fromFile(file, secure, accounts::isInUse, problems::add);
    if (accounts.replace(keys, problems::add)) {
      lifecycle.keysChanged();
    }
    if (!problems.isEmpty()) {
      throw LeaseFsException.invalid(
          problems.stream()
                  .limit(MAX_LOGGED_PROBLEMS)
                  .map(S3Gateway::withHint)
                  .collect(Collectors.joining("; "))
              + (keys.isEmpty() ? "; no access key works until this is corrected" : ""));
    }
  }

  private static String withHint(LeaseFsException problem) {
    return problem.getMessage() + (problem.hint() == null ? "" : " (" + problem.hint() + ")");
  }

  private void follow(Reloader reloader) {
    reloaders.add(reloader);
    stops.push(reloader::close);
    reloader.start();
  }

  /** Reads the certificate and the keys now, without waiting for the next poll. */
  void reload() {
    reloaders.forEach(Reloader::reload);
  }

  public void allowAdminHosts(List<String> names) {
    admin.allowHosts(names);
  }

  private static void expireUploads(AccountTable accounts, Duration age) {
    Duration interval = Collections.min(List.of(age.dividedBy(2), MAX_EXPIRY_INTERVAL));
    try {
      while (true) {
        for (LeaseFs fs : accounts.current().clients()) {
          try {
            long now = LeaseFs.join(fs.admin().status()).timeForExpiry(System.currentTimeMillis());
            UploadExpiry.run(fs, Instant.ofEpochMilli(now).minus(age));
          } catch (RuntimeException e) {
            if (Thread.interrupted()) {
              return;
            }
            LOG.warn("abandoned uploads were not expired: {}", e.getMessage());
          }
        }
        Thread.sleep(interval);
      }
    } catch (InterruptedException closed) {
      // The gateway is stopping.
    }
  }

  /** The URL that clients use, with the bound port. */
  public URI endpoint() {
    return listener.endpoint();
  }

  /** The bound address of /health and /metrics. */
  public ServerAddress adminAddress() {
    return admin.address();
  }

  @Override
  public void close() {
    stopping = true;
    health = () -> Health.STOPPING;
    for (Runnable stop = stops.poll(); stop != null; stop = stops.poll()) {
      stop.run();
    }
  }
}
