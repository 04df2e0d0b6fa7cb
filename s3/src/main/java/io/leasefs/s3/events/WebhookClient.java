package io.leasefs.s3.events;

import io.leasefs.common.error.Causes;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Posts messages to one webhook, and reports when that fails and recovers. Thread-safe. */
final class WebhookClient {
  private static final Logger LOG = LoggerFactory.getLogger(WebhookClient.class);
  private static final int TIMEOUT_SECONDS = 10;
  private static final int MAX_BUCKETS_AT_ONCE = 8;

  /** Only a bucket that has a permit keeps changes in memory and posts. */
  final Semaphore turns = new Semaphore(MAX_BUCKETS_AT_ONCE, /* fair= */ true);

  final Counter rescans;
  private final Webhook webhook;
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .followRedirects(HttpClient.Redirect.NEVER)
          .build();
  private final Counter delivered;
  private final Counter failed;
  private final Set<String> failingBuckets = ConcurrentHashMap.newKeySet();

  WebhookClient(Webhook webhook, MeterRegistry metrics) {
    this.webhook = webhook;
    Tags tags = Tags.of("webhook", webhook.name());
    delivered = metrics.counter("leasefs.s3.webhook.posts", tags.and("result", "delivered"));
    failed = metrics.counter("leasefs.s3.webhook.posts", tags.and("result", "failed"));
    rescans = metrics.counter("leasefs.s3.webhook.rescans", tags);
    metrics.gaugeCollectionSize("leasefs.s3.webhook.failing.buckets", tags, failingBuckets);
  }

  String name() {
    return webhook.name();
  }

  /** Returns whether the webhook has accepted the message. */
  boolean post(String bucket, String message) {
    try {
      send(message);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return false;
    } catch (IOException e) {
      failed.increment();
      if (failingBuckets.add(bucket)) {
        LOG.warn("webhook failed webhook={} bucket={} error={}", name(), bucket, e.getMessage());
      }
      return false;
    }
    delivered.increment();
    if (failingBuckets.remove(bucket)) {
      LOG.info("webhook recovered webhook={} bucket={}", name(), bucket);
    }
    return true;
  }

  /** Forgets the failures of the buckets whose events this gateway no longer delivers. */
  void retain(Set<String> buckets) {
    failingBuckets.retainAll(buckets);
  }

  void close() {
    http.shutdownNow();
  }

  private void send(String message) throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(webhook.url())
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(message));
    webhook.authorization().ifPresent(value -> request.header("Authorization", value));
    // The request's own timeout would not cover the body of the answer.
    Future<HttpResponse<Void>> answer =
        http.sendAsync(request.build(), HttpResponse.BodyHandlers.discarding());
    try {
      int status = answer.get(TIMEOUT_SECONDS, TimeUnit.SECONDS).statusCode();
      if (status / 100 != 2) {
        throw new IOException("status " + status);
      }
    } catch (ExecutionException e) {
      // The message of a protocol error quotes the answer, which could repeat the token.
      throw new IOException(Causes.unwrap(e).getClass().getSimpleName(), e);
    } catch (TimeoutException e) {
      throw new IOException("no answer within " + TIMEOUT_SECONDS + " s", e);
    } finally {
      answer.cancel(true);
    }
  }
}
