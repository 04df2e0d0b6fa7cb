package io.leasefs.cluster.s3;

import io.leasefs.cli.output.Quantities;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.s3.TrustedProxies;
import io.leasefs.server.config.ConfigKey;
import io.leasefs.server.start.PlaintextListeners;
import io.leasefs.server.start.ServerKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The settings of {@code leasefs s3}, which a flag, a variable or its file can give. */
final class GatewayKeys {
  static final ConfigKey<ServerAddress> LISTEN =
      ConfigKey.address("listen", "address of the S3 endpoint").withDefault("127.0.0.1:9000");
  static final ConfigKey<String> KEYS = ConfigKey.text("keys", "file of access keys").optional();
  static final ConfigKey<String> HTTPS_CERT =
      ConfigKey.text("https.cert", "PEM certificate chain of the S3 endpoint").optional();
  static final ConfigKey<String> HTTPS_KEY =
      ConfigKey.text("https.key", "PEM private key of https.cert").optional();
  static final ConfigKey<String> DOMAIN =
      ConfigKey.of(
              "domain", "the NAME of the hosts BUCKET.NAME", name -> name.toLowerCase(Locale.ROOT))
          .withDefault("");
  static final ConfigKey<Duration> UPLOAD_EXPIRY =
      ConfigKey.of(
              "upload-expiry",
              "how long a multipart upload may be idle",
              text -> atLeastASecond(DurationText.requireUnit(text)))
          .withDefault("24h");
  static final ConfigKey<Boolean> SKIP_TRASH =
      ConfigKey.onOff("skip-trash", "delete objects permanently");
  static final ConfigKey<Boolean> ALLOW_ANONYMOUS =
      ConfigKey.onOff("allow-anonymous", "serve the unsigned requests that a policy allows");
  static final ConfigKey<Boolean> PRIVATE_BUCKETS =
      ConfigKey.onOff("private-buckets", "give new buckets mode 700").withDefault("true");
  static final ConfigKey<Boolean> ENCRYPTED_DISKS =
      ConfigKey.onOff("encrypted-disks", "report every object as encrypted with AES256");
  static final ConfigKey<TrustedProxies> TRUSTED_PROXIES =
      ConfigKey.of(
              "trusted-proxies",
              "addresses such as 192.0.2.7 or 192.0.2.0/24, separated by commas",
              TrustedProxies::parse)
          .withDefault("");
  // Parsed later, because the message about an invalid value would repeat the URLs.
  static final ConfigKey<String> WEBHOOKS =
      ConfigKey.text("webhooks", "destinations of events as NAME=URL, separated by commas")
          .optional();
  static final ConfigKey<String> WEBHOOK_TOKENS =
      ConfigKey.pathText("webhook-tokens", "directory with a file NAME for each webhook's token")
          .optional();
  static final ConfigKey<Duration> LIFECYCLE_DAY =
      ConfigKey.of(
              "lifecycle-day",
              "length of a lifecycle rule's day, for tests",
              GatewayKeys::atLeastASecond)
          .withDefault("24h");

  /** Every command has these. The command line reads their flags. */
  static final List<ConfigKey<?>> CLIENT =
      List.of(
          ConfigKey.addresses("master", "addresses of the masters, separated by commas").optional(),
          ConfigKey.text("tls.cert", "PEM certificate for a secure cluster").optional(),
          ConfigKey.text("tls.key", "PEM private key of tls.cert").optional(),
          ConfigKey.text("tls.ca", "PEM certificates of the trusted authorities").optional(),
          ConfigKey.of("timeout", "longest wait for the cluster", Quantities::parseDuration)
              .optional(),
          ConfigKey.text("rack", "rack of this gateway").optional());

  private GatewayKeys() {}

  static List<ConfigKey<?>> all() {
    List<ConfigKey<?>> all = new ArrayList<>(CLIENT);
    all.addAll(
        List.of(
            LISTEN,
            ServerKeys.ADMIN,
            ServerKeys.ADMIN_HOSTS,
            PlaintextListeners.INSECURE,
            PlaintextListeners.PUBLISHED_ON,
            KEYS,
            HTTPS_CERT,
            HTTPS_KEY,
            DOMAIN,
            UPLOAD_EXPIRY,
            SKIP_TRASH,
            ALLOW_ANONYMOUS,
            PRIVATE_BUCKETS,
            ENCRYPTED_DISKS,
            TRUSTED_PROXIES,
            WEBHOOKS,
            WEBHOOK_TOKENS,
            LIFECYCLE_DAY,
            ServerKeys.LOG_FILE,
            ServerKeys.LOG_LEVEL));
    return all;
  }

  private static Duration atLeastASecond(String text) {
    Duration duration = Duration.ofNanos(Quantities.parseDuration(text));
    if (duration.toSeconds() < 1) {
      throw new IllegalArgumentException("must be at least 1s, not " + text);
    }
    return duration;
  }
}
