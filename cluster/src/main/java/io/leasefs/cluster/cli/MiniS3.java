package io.leasefs.cluster.cli;

import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Output;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.AccessKeys;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.SavedPorts;
import java.util.Map;
import java.util.function.Consumer;

/** The S3 gateway that {@code leasefs mini --s3} runs in its own process. */
final class MiniS3 implements AutoCloseable {
  private final AccessKey key;
  private final GatewayConfig config;
  private final Consumer<String> warnings;
  private volatile S3Gateway gateway;
  private boolean closed;

  MiniS3(MiniCluster cluster, AccessKey key, Consumer<String> warnings) {
    this.key = key;
    SavedPorts ports = new SavedPorts(cluster.directory());
    ServerAddress address = ports.choose("s3");
    this.warnings = warnings;
    this.config = config(cluster.clientConfig(), key, address);
    this.gateway = start();
    ports.save("s3", address);
  }

  private S3Gateway start() {
    S3Gateway started = S3Gateway.start(config);
    var _ = started.unusable().thenAcceptAsync(this::restart, Thread::startVirtualThread);
    return started;
  }

  /** Does what a supervisor does for {@code leasefs s3}. */
  private synchronized void restart(LeaseFsException reason) {
    if (!closed) {
      warnings.accept("restarting the S3 gateway: " + reason.getMessage());
      gateway.close();
      try {
        gateway = start();
      } catch (LeaseFsException failure) {
        warnings.accept("the S3 gateway has stopped: " + failure.getMessage());
      }
    }
  }

  static GatewayConfig config(LeaseFsConfig cluster, AccessKey key, ServerAddress address) {
    Program program = new Program("leasefs mini --s3", address.toString());
    return GatewayConfig.onLoopback(cluster.withProgram(program), key, address.port());
  }

  /** Returns the key from the environment, or a new one. */
  static AccessKey key(Map<String, String> environment) {
    return AccessKeys.fromEnvironment(environment).orElseGet(AccessKey::random);
  }

  void announce(Output out) {
    out.event(
        Json.object(
            "s3",
            gateway.endpoint().toString(),
            "accessKey",
            key.id(),
            "secretKey",
            key.secret(),
            "s3Admin",
            gateway.adminAddress().toString()),
        String.format(
            "to use S3, paste this into another terminal (older AWS tools also need --endpoint-url):%n"
                + "  export AWS_ENDPOINT_URL=%s AWS_DEFAULT_REGION=us-east-1 AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY='%s'",
            gateway.endpoint(), key.id(), key.secret().replace("'", "'\\''")));
  }

  @Override
  public synchronized void close() {
    closed = true;
    gateway.close();
  }
}
