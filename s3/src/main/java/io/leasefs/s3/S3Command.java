package io.leasefs.s3;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs s3}. */
@Command(
    description = "Serve the cluster over the S3 protocol.",
    footer =
        """

        Buckets are top-level directories and objects are ordinary files. The key comes from
        LEASEFS_S3_ACCESS_KEY and LEASEFS_S3_SECRET_KEY, or several keys from --keys. There is no
        default key, and unsigned requests are refused unless --allow-anonymous is given.

        Examples:
          leasefs s3
          leasefs s3 --listen 0.0.0.0:9000 --keys s3.keys --https-cert s3.crt --https-key s3.key
        """)
public final class S3Command extends BaseCommand {

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "Address of the S3 endpoint. Default: 127.0.0.1:9000.")
  private String listen = "127.0.0.1:9000";

  @Option(
      names = "--admin",
      paramLabel = "HOST:PORT",
      description = "Address of /health and /metrics. Default: a free loopback port.")
  private String admin = "127.0.0.1:0";

  @Option(
      names = "--keys",
      paramLabel = "FILE",
      description = "Lines of ACCESS_KEY[:RIGHTS] SECRET_KEY, and an identity in secure mode.")
  private @Nullable String keys;

  @Option(
      names = "--https-cert",
      paramLabel = "FILE",
      description = "Serve HTTPS with this PEM certificate chain.")
  private @Nullable String certificate;

  @Option(
      names = "--https-key",
      paramLabel = "FILE",
      description = "The private key of --https-cert.")
  private @Nullable String privateKey;

  @Option(
      names = "--domain",
      paramLabel = "NAME",
      description = "Also accept requests for the host BUCKET.NAME.")
  private String domain = "";

  @Option(
      names = "--upload-expiry",
      paramLabel = "DURATION",
      description = "Delete multipart uploads that are idle this long. Default: 24h.")
  private String uploadExpiry = "24h";

  @Option(names = "--skip-trash", description = "Delete replaced and deleted objects permanently.")
  private boolean skipTrash;

  @Option(
      names = "--allow-anonymous",
      description = "Serve the unsigned requests that a bucket's policy allows.")
  private boolean allowAnonymous;

  @Option(
      names = "--private-buckets",
      description = "Give new buckets mode 700, as the ACL private does.")
  private boolean privateBuckets;

  @Option(
      names = "--trusted-proxies",
      paramLabel = "CIDR,...",
      description = "Accept X-Forwarded-For and X-Forwarded-Proto from these addresses.")
  private String trustedProxies = "";

  @Option(
      names = "--lifecycle-day",
      paramLabel = "DURATION",
      description = "For tests: expire objects as if a day were this long. Default: 24h.")
  private String lifecycleDay = "24h";

  @Override
  protected boolean handlesSignals() {
    return true;
  }

  @Override
  protected Duration cleanUpLimit() {
    return Duration.ofSeconds(15);
  }

  @Override
  protected int run() throws IOException {
    try (S3Gateway gateway = S3Gateway.start(config())) {
      out()
          .event(
              Json.object(
                  "ready", true,
                  "endpoint", gateway.endpoint().toString(),
                  "admin", gateway.adminAddress().toString()),
              "S3 endpoint: %s\nhealth and metrics: http://%s/"
                  .formatted(gateway.endpoint(), gateway.adminAddress()));
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException signalled) {
        note("stopping");
      }
    }
    return ExitCode.DONE;
  }

  private GatewayConfig config() throws IOException {
    Duration expiry = atLeastASecond("--upload-expiry", uploadExpiry);
    Duration day = atLeastASecond("--lifecycle-day", lifecycleDay);
    LeaseFsConfig cluster = settings().clientConfig();
    if (timeoutNanos() > 0) {
      cluster = cluster.withTimeout(Duration.ofNanos(timeoutNanos()));
    }
    return new GatewayConfig(
        cluster,
        keys(cluster.credentials().isPresent()),
        ServerAddress.parse(listen),
        ServerAddress.parse(admin),
        https(),
        domain.toLowerCase(Locale.ROOT),
        expiry,
        skipTrash,
        allowAnonymous,
        day,
        privateBuckets,
        TrustedProxies.parse(trustedProxies));
  }

  private static Duration atLeastASecond(String option, String text) {
    Duration duration = Duration.ofNanos(Quantities.parseDuration(text));
    if (duration.toSeconds() < 1) {
      throw invalid(option + " must be at least 1s, not " + text);
    }
    return duration;
  }

  private List<AccessKey> keys(boolean secure) throws IOException {
    if (keys != null) {
      return AccessKeys.fromFile(localPath(keys), secure);
    }
    return List.of(
        AccessKeys.fromEnvironment(streams().environment())
            .orElseThrow(
                () ->
                    invalid(
                        "no access key is configured",
                        "set "
                            + AccessKeys.ID_VARIABLE
                            + " and "
                            + AccessKeys.SECRET_VARIABLE
                            + ", or pass --keys FILE")));
  }

  private Optional<HttpsCertificate> https() {
    if (certificate != null && privateKey != null) {
      return Optional.of(new HttpsCertificate(localPath(certificate), localPath(privateKey)));
    }
    if (certificate != null || privateKey != null) {
      throw invalid("HTTPS needs both --https-cert and --https-key");
    }
    return Optional.empty();
  }
}
