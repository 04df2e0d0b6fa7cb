package io.leasefs.tools.torture;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.torture.Operation.IfExists;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Expects an event at the gateway's webhook for every PUT that the gateway has acknowledged. */
final class NotificationWorkload implements Workload {
  static final String NAME = "notifications";
  private static final int PUTS = 4;

  /** Keeps events waiting for so long that a fault of the gateway often finds some. */
  private static final Duration REFUSAL = Duration.ofSeconds(3);

  private static final String CONFIGURATION =
      """
      <NotificationConfiguration><QueueConfiguration><Id>torture</Id>
      <Queue>arn:minio:sqs::%s:webhook</Queue><Event>s3:ObjectCreated:*</Event>
      <Filter><S3Key><FilterRule><Name>prefix</Name><Value>%s/</Value></FilterRule></S3Key></Filter>
      </QueueConfiguration></NotificationConfiguration>\
      """
          .formatted(WebhookReceiver.NAME, NAME);

  private final S3Interface s3;
  private final WebhookReceiver webhook;
  private final Upgrade upgrade;

  /** It outlasts a step that fails and is repeated. */
  private final Set<String> awaited = new HashSet<>();

  NotificationWorkload(Frontends frontends, Upgrade upgrade) {
    this.s3 = frontends.s3Interface();
    this.webhook = frontends.webhook();
    this.upgrade = upgrade;
  }

  @Override
  public String user(String name) {
    return Frontends.USER;
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("s3-events", this::putAndAwait));
  }

  private void putAndAwait(CheckedDirectory directory) throws InterruptedException {
    upgrade.finish();
    String home = directory.path("");
    String bucket = home.substring(0, home.indexOf('/', 1));
    s3.configure(bucket, "notification", CONFIGURATION);
    webhook.refusing = true;
    try {
      for (int i = 0; i < PUTS; i++) {
        String name = directory.newName();
        Content content = directory.randomContent(1 << 10);
        directory.change(
            new Operation.Put(name, content, IfExists.DELETE),
            () -> {
              s3.put(directory.path(name), content, /* replace= */ true);
              awaited.add(directory.path(name).substring(bucket.length() + 1));
            });
      }
      Thread.sleep(REFUSAL);
    } finally {
      webhook.refusing = false;
    }
    var _ = Waiting.retry(this::requireEvents, s3::servingNanos);
    webhook.keys.clear();
  }

  private boolean requireEvents() {
    awaited.removeAll(webhook.keys);
    if (!awaited.isEmpty()) {
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "the webhook has no event for " + awaited);
    }
    return true;
  }
}
