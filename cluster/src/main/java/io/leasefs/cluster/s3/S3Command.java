package io.leasefs.cluster.s3;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Suppliers;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.AccessKeys;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.HttpsCertificate;
import io.leasefs.s3.S3Gateway;
import io.leasefs.s3.access.Adoption;
import io.leasefs.s3.events.Webhook;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import io.leasefs.server.config.ConfigReader;
import io.leasefs.server.start.DnsCache;
import io.leasefs.server.start.LogSetup;
import io.leasefs.server.start.PlaintextListeners;
import io.leasefs.server.start.Reachability;
import io.leasefs.server.start.ServerKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
final class S3Command extends BaseCommand {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Read settings from this file, as the other servers do.")
  private @Nullable String file;

  @Mixin
  private SettingOptions serving =
      new SettingOptions()
          .value(
              GatewayKeys.LISTEN,
              "HOST:PORT",
              "Address of the S3 endpoint. Default: 127.0.0.1:9000.")
          .value(
              ServerKeys.ADMIN,
              "HOST:PORT",
              "Address of /live, /health and /metrics. Default: a free loopback port.")
          .value(ServerKeys.ADMIN_HOSTS, "NAME,...", "More DNS names of the admin port.")
          .value(
              GatewayKeys.KEYS,
              "FILE",
              "Lines of ACCESS_KEY[:RIGHTS] SECRET_KEY, and an identity in secure mode.")
          .value(GatewayKeys.HTTPS_CERT, "FILE", "Serve HTTPS with this PEM certificate chain.")
          .value(GatewayKeys.HTTPS_KEY, "FILE", "The private key of --https-cert.")
          .onOff(
              PlaintextListeners.INSECURE,
              "Allow plain HTTP beyond loopback, for the endpoint and the admin port.")
          .value(GatewayKeys.DOMAIN, "NAME", "Also accept requests for the host BUCKET.NAME.")
          .value(
              GatewayKeys.UPLOAD_EXPIRY,
              "DURATION",
              "Delete multipart uploads that are idle this long. Default: 24h.")
          .onOff(GatewayKeys.SKIP_TRASH, "Delete replaced and deleted objects permanently.")
          .onOff(
              GatewayKeys.ALLOW_ANONYMOUS,
              "Serve the unsigned requests that a bucket's policy allows.")
          .onOff(
              GatewayKeys.PRIVATE_BUCKETS,
              "Give new buckets mode 700. On by default; with =false they get 755.")
          .onOff(
              GatewayKeys.ENCRYPTED_DISKS,
              "Declare that the cluster's disks are encrypted, and accept requests for AES256.")
          .value(
              GatewayKeys.TRUSTED_PROXIES,
              "CIDR,...",
              "Accept X-Forwarded-For and X-Forwarded-Proto from these addresses.")
          .value(
              GatewayKeys.WEBHOOKS,
              "NAME=URL,...",
              "The destinations that a bucket's notifications may name.")
          .value(
              GatewayKeys.WEBHOOK_TOKENS,
              "DIR",
              "Send the content of the file DIR/NAME to that webhook as its token.")
          .value(
              GatewayKeys.LIFECYCLE_DAY,
              "DURATION",
              "For tests: expire objects as if a day were this long. Default: 24h.");

  @Option(
      names = "--adopt",
      paramLabel = "BUCKET",
      description =
          "Do not serve, but put in force the settings that a mirror or a restore has copied to"
              + " this bucket. It can be repeated.")
  private List<String> adopt = new ArrayList<>();

  @Option(
      names = "--adopt-as",
      paramLabel = "KEY",
      description = "The access key for adopted settings whose signature cannot be checked.")
  private @Nullable String adoptAs;

  @Mixin
  private SettingOptions logging =
      new SettingOptions()
          .value(ServerKeys.LOG_FILE, "FILE", "Log to this rotated file.")
          .value(ServerKeys.LOG_LEVEL, "LEVEL", "From error to trace. Default: info.");

  private final Supplier<Config> configured = Suppliers.memoize(this::read);

  @Override
  protected boolean handlesSignals() {
    return true;
  }

  @Override
  protected Duration cleanUpLimit() {
    return Duration.ofSeconds(15);
  }

  @Override
  protected int run() {
    Config config = configured.get();
    if (!adopt.isEmpty()) {
      return adopt(config);
    }
    if (adoptAs != null) {
      throw usageError("--adopt-as needs --adopt BUCKET");
    }
    GatewayConfig gatewayConfig = gatewayConfig(config);
    List<Webhook> webhooks = webhooks(config);
    DnsCache.shorten();
    checkListeners(config);
    LogSetup.forServer(config.get(ServerKeys.LOG_LEVEL), config.find(ServerKeys.LOG_FILE));
    for (ConfigKey<ServerAddress> key : List.of(GatewayKeys.LISTEN, ServerKeys.ADMIN)) {
      Reachability.check(key, config.get(key), Optional.empty(), List.of());
    }
    try (S3Gateway gateway = S3Gateway.start(gatewayConfig, webhooks)) {
      config.find(ServerKeys.ADMIN_HOSTS).ifPresent(gateway::allowAdminHosts);
      // A pipe can be read only once.
      config
          .find(GatewayKeys.KEYS)
          .map(this::localPath)
          .filter(Files::isRegularFile)
          .ifPresent(gateway::followKeys);
      out()
          .event(
              Json.object(
                  "ready", true,
                  "endpoint", gateway.endpoint().toString(),
                  "admin", gateway.adminAddress().toString()),
              "S3 endpoint: %s\nhealth and metrics: http://%s/"
                  .formatted(gateway.endpoint(), gateway.adminAddress()));
      exitOn(gateway.unusable());
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException signalled) {
        note("stopping");
      }
    }
    return ExitCode.DONE;
  }

  private void checkListeners(Config config) {
    if (https(config).isEmpty()) {
      PlaintextListeners.check(
          config,
          GatewayKeys.LISTEN,
          config.get(GatewayKeys.LISTEN),
          "set https.cert and https.key");
    }
    PlaintextListeners.check(
        config, ServerKeys.ADMIN, config.get(ServerKeys.ADMIN), "keep this port on 127.0.0.1");
  }

  private int adopt(Config config) {
    boolean secure = settings().clientConfig().credentials().isPresent();
    Adoption rules =
        BucketAdoption.rules(keys(config, secure), Optional.ofNullable(adoptAs), secure);
    List<BucketAdoption> plans =
        adopt.stream().distinct().map(name -> BucketAdoption.plan(client(), name, rules)).toList();
    List<String> preview = plans.stream().flatMap(plan -> plan.preview().stream()).toList();
    if (!preview.isEmpty()) {
      preview.forEach(this::warn);
      confirm("put these settings in force");
    }
    for (BucketAdoption plan : plans) {
      plan.store(client());
      out().event(plan.json(), plan.text());
    }
    return ExitCode.DONE;
  }

  /** The file's client settings rank below flags and variables, and above a context. */
  @Override
  protected Map<String, String> variables() {
    Map<String, String> variables = new HashMap<>(super.variables());
    for (ConfigKey<?> key : GatewayKeys.CLIENT) {
      variables.put(key.variable(), configured.get().setting(key).text());
    }
    return variables;
  }

  private Config read() {
    List<String> flags = new ArrayList<>();
    if (file != null) {
      flags.add(ConfigReader.FILE_FLAG + "=" + localPath(file));
    }
    flags.addAll(serving.flags());
    flags.addAll(logging.flags());
    // As for every command, an empty variable is unset, and LEASEFS_CONFIG names the contexts.
    Map<String, String> environment = new HashMap<>(streams().environment());
    environment.values().removeIf(String::isEmpty);
    environment.remove(ConfigReader.FILE_VARIABLE);
    return new ConfigReader(GatewayKeys.all()).read(flags, environment);
  }

  private GatewayConfig gatewayConfig(Config config) {
    LeaseFsConfig cluster =
        settings()
            .clientConfig()
            .withProgram(new Program("leasefs s3", config.get(GatewayKeys.LISTEN).toString()));
    if (timeoutNanos() > 0) {
      cluster = cluster.withTimeout(Duration.ofNanos(timeoutNanos()));
    }
    return new GatewayConfig(
        cluster,
        keys(config, cluster.credentials().isPresent()),
        config.get(GatewayKeys.LISTEN),
        config.get(ServerKeys.ADMIN),
        https(config),
        config.get(GatewayKeys.DOMAIN),
        config.get(GatewayKeys.UPLOAD_EXPIRY),
        config.get(GatewayKeys.SKIP_TRASH),
        config.get(GatewayKeys.ALLOW_ANONYMOUS),
        config.get(GatewayKeys.LIFECYCLE_DAY),
        config.get(GatewayKeys.PRIVATE_BUCKETS),
        config.get(GatewayKeys.TRUSTED_PROXIES),
        config.get(GatewayKeys.ENCRYPTED_DISKS));
  }

  private List<Webhook> webhooks(Config config) {
    Optional<Path> tokens = config.find(GatewayKeys.WEBHOOK_TOKENS).map(this::localPath);
    if (tokens.isPresent() && !Files.isDirectory(tokens.get())) {
      throw invalid(
          "--webhook-tokens " + tokens.get() + ": is not a directory",
          "put each token in a file that has the name of its webhook, and give their directory");
    }
    return Webhook.parse(config.find(GatewayKeys.WEBHOOKS).orElse(""), tokens);
  }

  private List<AccessKey> keys(Config config, boolean secure) {
    if (config.find(GatewayKeys.KEYS).isPresent()) {
      return AccessKeys.fromFile(localPath(config.get(GatewayKeys.KEYS)), secure);
    }
    return List.of(
        AccessKeys.fromEnvironment(streams().environment())
            .orElseThrow(() ->
                invalid(
                    "no access key is configured",
                    "set "
                        + AccessKeys.ID_VARIABLE
                        + " and "
                        + AccessKeys.SECRET_VARIABLE
                        + ", or pass --keys FILE")));
  }

  private Optional<HttpsCertificate> https(Config config) {
    Optional<Path> chain = config.find(GatewayKeys.HTTPS_CERT).map(this::localPath);
    Optional<Path> key = config.find(GatewayKeys.HTTPS_KEY).map(this::localPath);
    if (chain.isPresent() && key.isPresent()) {
      return Optional.of(new HttpsCertificate(chain.get(), key.get()));
    }
    if (chain.isPresent() || key.isPresent()) {
      throw invalid("HTTPS needs both --https-cert and --https-key");
    }
    return Optional.empty();
  }
}
