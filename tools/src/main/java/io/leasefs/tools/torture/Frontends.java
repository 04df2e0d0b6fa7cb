package io.leasefs.tools.torture;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Joiner;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.nio.LeaseFsProvider;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.fuse.kernel.FuseSession;
import io.leasefs.s3.AccessKey;
import io.leasefs.testkit.FreePorts;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The mounts, S3 gateway and NIO file system of a run. They all act as one user. */
public final class Frontends implements AutoCloseable {
  static final String USER = "interfaces";

  /** Outlasts each fault of a server. */
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(30);

  /** Makes NIO and one mount lose writes in the longer faults, which they must report. */
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(5);

  /** Given by name, because its module depends on this one. */
  private static final String MAIN_CLASS = "io.leasefs.cluster.LeaseFsMain";

  private static final String WRITE_BACK_MOUNT = "mount1";

  private static final String WITHOUT_MOUNTS = "pass --no-mounts to run without them";

  private final MiniCluster cluster;
  private final LeaseFsConfig config;
  private final AccessKey key = AccessKey.random();
  private final List<Frontend> mounts = new ArrayList<>();
  private final List<Frontend> gateways = new ArrayList<>();
  private Optional<MountAgent> agent = Optional.empty();
  private final FileSystem nio;
  private final WebhookReceiver webhook = new WebhookReceiver();

  /** Creates a set in which no process has started. */
  Frontends(MiniCluster cluster, LeaseFsConfig config) {
    this.cluster = cluster;
    this.config = config;
    this.nio =
        new LeaseFsProvider()
            .newFileSystem(
                URI.create("leasefs://torture/"),
                Map.of("config", config.withTimeout(SHORT_TIMEOUT)));
  }

  /** Fails with what this machine lacks for mounts, as far as that is known without mounting. */
  public static void checkMountSupport() {
    try {
      var _ = FuseSession.prepare();
    } catch (LeaseFsException e) {
      throw new LeaseFsException(
          e.code(), "torture needs mounts: " + e.getMessage(), e.hint() + "; or " + WITHOUT_MOUNTS);
    }
  }

  /** Starts the processes and waits until they serve. */
  void start(boolean withMounts) throws IOException {
    gateways.add(new Frontend("s3", this::launchGateway));
    if (withMounts) {
      agent = Optional.of(new MountAgent(cluster.javaCommand(), log("mount-agent")));
      mounts.add(new Frontend("mount1", () -> launchMount("mount1", LONG_TIMEOUT)));
      mounts.add(new Frontend("mount2", () -> launchMount("mount2", SHORT_TIMEOUT)));
    }
    mounts.forEach(mount -> awaitStart(mount, WITHOUT_MOUNTS));
    gateways.forEach(gateway -> awaitStart(gateway, "its log is " + log(gateway.name())));
  }

  private static void awaitStart(Frontend frontend, String hint) {
    try {
      var _ = frontend.awaitProcess();
    } catch (Violation exited) {
      throw invalid(String.valueOf(exited.getMessage()), hint);
    }
  }

  /** Mounts outside the cluster's directory, whose removal must never enter a mount. */
  private GuardedProcess launchMount(String name, Duration timeout) throws IOException {
    Path point = Files.createTempDirectory("leasefs-torture-" + name + "-").toRealPath();
    ProcessBuilder command =
        command(config, "mount", point.toString(), "--timeout", timeout.toSeconds() + "s");
    if (name.equals(WRITE_BACK_MOUNT)) {
      command.command().add("--write-back");
    }
    return new GuardedProcess(name, command, point.toString(), Optional.of(point), log(name));
  }

  private GuardedProcess launchGateway() throws IOException {
    String address = FreePorts.next().toString();
    ProcessBuilder command = command(config, "s3", "--listen", address, "--lifecycle-day", "10s");
    command.environment().put("LEASEFS_WEBHOOKS", WebhookReceiver.NAME + "=" + webhook.url());
    command.environment().put("LEASEFS_S3_ACCESS_KEY", key.id());
    command.environment().put("LEASEFS_S3_SECRET_KEY", key.secret());
    return new GuardedProcess("s3", command, address, Optional.empty(), log("s3"));
  }

  /**
   * Starts a mirror as an administrator, slow enough to be killed in a round. The caller ends it.
   */
  GuardedProcess launchMirror(String source, String standby) throws IOException {
    ProcessBuilder command =
        command(
            cluster.clientConfig(),
            "mirror",
            "run",
            source,
            standby,
            "--every",
            "3s",
            "--bwlimit",
            "1MiB");
    command.redirectOutput(ProcessBuilder.Redirect.appendTo(log("mirror").toFile()));
    return new GuardedProcess("mirror", command, standby, Optional.empty(), log("mirror"));
  }

  /** A {@code leasefs} command that ignores the user's variables and contexts. */
  private ProcessBuilder command(LeaseFsConfig user, String... arguments) {
    List<String> words = new ArrayList<>(cluster.launcher());
    if (words.isEmpty()) {
      words.addAll(cluster.javaCommand());
      words.add(MAIN_CLASS);
    }
    words.addAll(List.of(arguments));
    words.addAll(List.of("--master", Joiner.on(',').join(cluster.masterAddresses())));
    user.credentials().ifPresent(credentials -> words.addAll(credentials.flags()));
    ProcessBuilder command = new ProcessBuilder(words);
    command.environment().keySet().removeIf(variable -> variable.startsWith("LEASEFS_"));
    command.environment().put("XDG_CONFIG_HOME", cluster.directory().toString());
    return command;
  }

  private Path log(String name) {
    return cluster.directory().resolve("log").resolve(name + ".log");
  }

  public List<Frontend> mounts() {
    return List.copyOf(mounts);
  }

  public Frontend gateway() {
    return gateways.getFirst();
  }

  List<FileInterface> mountInterfaces() {
    return mounts.stream()
        .map(mount ->
            FileInterface.ofMount(
                mount, agent.orElseThrow().calls(), mount.name().equals(WRITE_BACK_MOUNT)))
        .toList();
  }

  FileInterface nioInterface() {
    return FileInterface.ofNio(nio);
  }

  WebhookReceiver webhook() {
    return webhook;
  }

  S3Interface s3Interface() {
    return new S3Interface(gateway(), key);
  }

  /** Throws a {@link Violation} if a process has ended by itself. */
  void checkAlive() {
    mounts.forEach(Frontend::checkAlive);
    gateways.forEach(Frontend::checkAlive);
  }

  /** Kills the processes and removes the mounts. */
  void kill() {
    agent.ifPresent(MountAgent::close);
    gateways.forEach(Frontend::kill);
    mounts.forEach(Frontend::kill);
    agent.ifPresent(MountAgent::awaitEnd);
  }

  @Override
  public void close() {
    kill();
    webhook.close();
    try {
      nio.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
