package io.leasefs.cluster.cli;

import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Joiner;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.context.ContextFile;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.AccessKey;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.RestartRequests;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs mini}. */
@Command(
    description = "Run a local cluster until it is stopped.",
    subcommands = {MiniRestartCommand.class, MiniStopCommand.class},
    footer =
        """

        Starts a master and chunkservers on free ports and makes them the current context, so
        that commands in another terminal use them. The files are kept in leasefs/NAME below
        $XDG_DATA_HOME or ~/.local/share, and the next start has them again, with all their servers
        and with TLS if it was on. Data of an older release is upgraded, and the upgrade is finalized.

        Examples:
          leasefs mini
          leasefs mini --temporary
          leasefs mini --name lab --masters 3 --nodes 5 --ttl 3s --data lab
        """)
public final class MiniCommand extends BaseCommand {
  private static final int DEFAULT_NODES = 4;
  private static final String DEFAULT_NAME = "mini";
  private static final long POLL_MILLIS = 200;

  private static final long STOP_SECONDS = 10;
  private static final int FINALIZE_ATTEMPTS = 15;

  @Option(names = "--nodes", paramLabel = "N", description = "Chunkservers, 1 to 32. Default: 4.")
  private @Nullable Integer nodes;

  @Option(
      names = "--masters",
      paramLabel = "N",
      description = "Masters, 1 to 5. Three survive the loss of one. Default: 1.")
  private @Nullable Integer masters;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Data directory, which also keeps the ports. Default: see below.")
  private @Nullable Path data;

  @Option(names = "--temporary", description = "Use a new directory, and remove it at the end.")
  private boolean temporary;

  @Option(names = "--keep", description = "Use a new temporary directory, but do not remove it.")
  private boolean keep;

  @Option(names = "--secure", description = "Use mutual TLS, with a CA of its own.")
  private boolean secure;

  @Option(names = "--s3", description = "Also serve S3, and print its endpoint and keys.")
  private boolean s3;

  @Option(names = "--ttl", paramLabel = "DURATION", description = "Lease duration. Default: 10s.")
  private String ttl = "10s";

  @Option(names = "--chunk-size", paramLabel = "SIZE", description = "Chunk size. Default: 64MiB.")
  private String chunkSize = "64MiB";

  @Option(
      names = "--replication",
      paramLabel = "N",
      description = "Number of replicas. Default: 3.")
  private int replication = 3;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description =
          "Name of the context and its directory. Default: mini, or mini-2 and so on if that is taken.")
  private @Nullable String name;

  @Override
  protected int run() throws Exception {
    long begun = System.nanoTime();
    Optional<AccessKey> s3Key =
        s3 ? Optional.of(MiniS3.key(streams().environment())) : Optional.empty();
    MiniConfig config = config();
    try (MiniCluster cluster = MiniCluster.start(config);
        var _ = MiniProcess.register(cluster.folder());
        MiniS3 gateway = s3Key.map(key -> new MiniS3(cluster, key, this::warn)).orElse(null)) {
      if (!isInNewDirectory() && cluster.shortage().isEmpty()) {
        finalizeUpgrade(cluster);
      }
      String context = writeContext(cluster);
      Thread forget = new Thread(() -> forget(context, cluster), "forget the context");
      Runtime.getRuntime().addShutdownHook(forget);
      announce(cluster, config, context, System.nanoTime() - begun);
      if (gateway != null) {
        gateway.announce(out());
      }
      cluster.shortage().ifPresent(why -> warn(why.getMessage() + ": " + why.hint()));
      int exitCode = watch(cluster);
      forget(context, cluster);
      return exitCode;
    }
  }

  /** The data may be of an older release. A new leader needs a moment to hear from every server. */
  private void finalizeUpgrade(MiniCluster cluster) throws InterruptedException {
    try (LeaseFs client = cluster.connect()) {
      for (int attempt = 1; ; attempt++) {
        try {
          var _ = LeaseFs.join(client.admin().finalizeUpgrade());
          return;
        } catch (LeaseFsException e) {
          if (attempt == FINALIZE_ATTEMPTS || e.code() != ErrorCode.INVALID_ARGUMENT) {
            warn(e.getMessage() + "; run 'leasefs upgrade finalize' later");
            return;
          }
        }
        Thread.sleep(POLL_MILLIS);
      }
    }
  }

  private MiniConfig config() throws IOException {
    List<String> masterFlags = new ArrayList<>(MiniConfig.leaseTtl(Quantities.parseDuration(ttl)));
    masterFlags.addAll(List.of("--chunk-size", chunkSize));
    masterFlags.addAll(List.of("--replication", Integer.toString(replication), "--allow-faults"));
    masterFlags.addAll(List.of("--console-access", "write"));
    // The heap limits the number of files that a mount's "rm -r" can leave in the trash.
    masterFlags.add("-J-Xmx1g");
    List<String> chunkServerFlags = List.of("--allow-faults");
    MiniConfig config = inItsDirectory(masterFlags, chunkServerFlags);
    // Huge pages spare new servers most of their page faults. Only Linux has the flag.
    return "Linux".equals(System.getProperty("os.name"))
        ? config.withJvmFlags("-XX:+UseTransparentHugePages")
        : config;
  }

  private boolean isInNewDirectory() {
    return data == null && (temporary || keep);
  }

  private MiniConfig inItsDirectory(List<String> masterFlags, List<String> chunkServerFlags)
      throws IOException {
    if (temporary && data != null) {
      throw usageError("--temporary cannot be combined with --data");
    }
    if (data == null && !isInNewDirectory()) {
      MiniHome home =
          MiniHome.open(
              streams().environment(), name == null ? DEFAULT_NAME : ContextFile.checkName(name));
      return MiniConfig.in(
              home.directory(),
              home.chunkServers(nodes, DEFAULT_NODES),
              masterFlags,
              chunkServerFlags)
          .withMasters(home.masters(masters, 1))
          .withSecure(secure || home.isSecure());
    }
    int count = requireNonNullElse(nodes, DEFAULT_NODES);
    MiniConfig config =
        data == null
            ? MiniConfig.inNewDirectory("leasefs-mini-", keep, count, masterFlags, chunkServerFlags)
            : MiniConfig.in(data, count, masterFlags, chunkServerFlags);
    return config.withMasters(requireNonNullElse(masters, 1)).withSecure(secure);
  }

  private void announce(MiniCluster cluster, MiniConfig config, String context, long tookNanos) {
    List<String> consoles =
        cluster.masters().stream()
            .map(master -> (config.secure() ? "https://" : "http://") + master.fact("admin") + "/")
            .toList();
    out()
        .event(
            Json.object(
                "ready",
                true,
                "context",
                context,
                "master",
                cluster.masterAddress().toString(),
                "admin",
                cluster.master().fact("admin"),
                "console",
                consoles.getFirst(),
                "masters",
                json(cluster.masters()),
                "masterPid",
                cluster.master().pid(),
                "chunkservers",
                json(cluster.chunkServers()),
                "folder",
                cluster.folder().toString(),
                "millis",
                tookNanos / 1_000_000),
            String.format(
                "cluster ready: %s (%s), %s, in %s%n"
                    + "context '%s' is in use: try 'leasefs status' in another terminal%n"
                    + "console: %s%n"
                    + "master metrics: %smetrics%n"
                    + "%s"
                    + "stop it with Ctrl-C or 'leasefs mini stop'",
                Quantities.count(config.masters(), "master", "masters"),
                Joiner.on(',').join(cluster.masterAddresses()),
                Quantities.count(cluster.chunkServers().size(), "chunkserver", "chunkservers"),
                cluster.folder(),
                context,
                String.join(" ", consoles),
                consoles.getFirst(),
                config.secure()
                    ? "you are 'admin'; log in to the console with 'leasefs console'\nthe CA is in "
                        + cluster.folder().resolve("certs")
                        + "\n"
                    : ""));
  }

  private static List<Map<String, Object>> json(List<ServerChild> servers) {
    return servers.stream()
        .map(server ->
            Json.object(
                "name",
                server.name(),
                "address",
                server.address().toString(),
                "admin",
                server.fact("admin"),
                "pid",
                server.pid()))
        .toList();
  }

  private int watch(MiniCluster cluster) throws Exception {
    RestartRequests requests = new RestartRequests(cluster.folder());
    Set<String> reported = new HashSet<>();
    while (!cluster.isOver()) {
      Thread.sleep(POLL_MILLIS);
      for (Optional<String> server = requests.take();
          server.isPresent();
          server = requests.take()) {
        requests.answer(server.get(), restart(cluster, server.get()));
        reported.remove(server.get());
      }
      for (ServerChild ended : cluster.ended()) {
        if (reported.add(ended.name())) {
          warn(
              ended.name()
                  + " has exited; 'leasefs mini restart "
                  + ended.name()
                  + "' restarts it; its log is "
                  + ended.log());
        }
      }
    }
    return ExitCode.DONE;
  }

  /** Restarts a server. Returns the error message, or an empty string on success. */
  private static String restart(MiniCluster cluster, String server) {
    try {
      Optional<ServerChild> child =
          cluster.servers().stream().filter(one -> one.name().equals(server)).findFirst();
      if (child.isEmpty()) {
        return server + " is not a server of this mini-cluster";
      }
      child.get().stop(STOP_SECONDS);
      cluster.restart(child.get());
      cluster.chunkServer(server).ifPresent(cluster::awaitRegistered);
      return "";
    } catch (LeaseFsException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private String writeContext(MiniCluster cluster) throws IOException {
    var context =
        new ContextFile.Context(
            cluster.masterAddresses().stream().map(Object::toString).toList(),
            cluster.folder().toString(),
            Optional.of(cluster.id()),
            cluster.clientConfig().credentials());
    return settings()
        .contexts()
        .update(file ->
            file.with(name == null ? freeName(file, cluster.folder()) : name, context, true))
        .current()
        .orElseThrow();
  }

  /** A context for the same directory is left over from a run that was killed. */
  private static String freeName(ContextFile file, Path directory) {
    for (int i = 1; ; i++) {
      String candidate = i == 1 ? DEFAULT_NAME : DEFAULT_NAME + "-" + i;
      ContextFile.Context there = file.contexts().get(candidate);
      if (there == null
          || there.folder().equals(directory.toString())
          || !Files.isDirectory(Path.of(there.folder()))) {
        return candidate;
      }
    }
  }

  /** Removes the context. Idempotent, because the main thread and a shutdown hook both call it. */
  private synchronized void forget(String context, MiniCluster cluster) {
    try {
      ContextFile file = settings().contexts();
      ContextFile.Context there = file.contexts().get(context);
      if (there != null && there.folder().equals(cluster.folder().toString())) {
        file.update(now -> now.without(context));
      }
    } catch (IOException e) {
      warn("context '" + context + "' could not be removed: " + e.getMessage());
    }
  }
}
