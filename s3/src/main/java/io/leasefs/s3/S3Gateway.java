package io.leasefs.s3;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.s3.lifecycle.LifecycleLoop;
import io.leasefs.s3.store.UploadExpiry;
import io.leasefs.server.admin.AdminServer;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running gateway. It keeps no state, so any number can serve one cluster. */
public final class S3Gateway implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(S3Gateway.class);
  private static final Duration MAX_EXPIRY_INTERVAL = Duration.ofHours(1);

  private final Accounts accounts;
  private final HttpListener listener;
  private final AdminServer admin;
  private final Thread expiry;
  private final LifecycleLoop lifecycle;

  private S3Gateway(
      Accounts accounts,
      HttpListener listener,
      AdminServer admin,
      LifecycleLoop lifecycle,
      Duration uploadExpiry) {
    this.accounts = accounts;
    this.listener = listener;
    this.admin = admin;
    this.lifecycle = lifecycle;
    this.expiry =
        Thread.ofPlatform()
            .daemon()
            .name("s3-upload-expiry")
            .start(() -> expireUploads(accounts, uploadExpiry));
  }

  /** Fails if the cluster does not answer, or a port or a certificate cannot be used. */
  public static S3Gateway start(GatewayConfig config) {
    PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new JvmMemoryMetrics().bindTo(metrics);
    Accounts accounts = new Accounts(config);
    LifecycleLoop lifecycle =
        new LifecycleLoop(accounts.settings(), config.lifecycleDay(), metrics);
    HttpListener listener = null;
    try {
      listener =
          new HttpListener(
              config,
              new RequestHandler(config, accounts, new GatewayMetrics(metrics), lifecycle::wakeUp));
      AdminServer admin =
          AdminServer.start(
              config.admin(), new ClusterProbe(accounts.clients().getFirst())::health, metrics);
      lifecycle.start();
      return new S3Gateway(accounts, listener, admin, lifecycle, config.uploadExpiry());
    } catch (RuntimeException e) {
      if (listener != null) {
        listener.close();
      }
      accounts.close();
      throw e;
    }
  }

  private static void expireUploads(Accounts accounts, Duration age) {
    Duration interval = Collections.min(List.of(age.dividedBy(2), MAX_EXPIRY_INTERVAL));
    try {
      while (true) {
        for (LeaseFs fs : accounts.clients()) {
          try {
            UploadExpiry.run(fs, Instant.now().minus(age));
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
    expiry.interrupt();
    lifecycle.close();
    listener.close();
    admin.close();
    accounts.close();
  }
}
