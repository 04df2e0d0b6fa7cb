package io.leasefs.console;

import static io.leasefs.console.Leader.await;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.admin.AdminRequest;
import io.leasefs.server.admin.MasterPlugin.Host;
import io.leasefs.server.threads.ThreadPool;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The console's buttons: they run one sample writer and kill or freeze its primary. Thread-safe.
 */
final class FailoverActions implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(FailoverActions.class);
  private static final FilePath DIRECTORY = new FilePath("/console-samples");

  /** Writes need two servers after the third has been killed. */
  private static final int MIN_LIVE_TO_KILL = 3;

  private final Host host;
  private final Leader leader;
  private final ThreadPool thread = new ThreadPool("sample-writer", 1);
  private volatile Optional<SampleWriter> writer = Optional.empty();

  FailoverActions(Host host, Leader leader) {
    this.host = host;
    this.leader = leader;
  }

  /** Runs the action in the parameter {@code name}; returns the file or server that it affected. */
  synchronized Object run(AdminRequest request) {
    if (!host.allowFaults()) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          "this master does not allow faults",
          "start the servers of a test cluster with --allow-faults");
    }
    return switch (request.parameter("name").orElse("")) {
      case "start" -> start(request.number("newChunk", 0, 1) == 1);
      case "stop" -> stop();
      case "kill" -> kill();
      case "freeze" -> fault("freeze", Long.toString(host.terms().ttlNanos() * 3 / 2_000_000));
      default -> throw new IllegalArgumentException("name must be start, stop, kill or freeze");
    };
  }

  Optional<SampleWriter.Progress> progress() {
    return writer.map(SampleWriter::progress);
  }

  private FilePath start(boolean newChunk) {
    if (running().isPresent()) {
      throw new IllegalArgumentException("the sample writer is already running");
    }
    FilePath path = DIRECTORY.child(Long.toString(host.wallMillis().getAsLong(), 36) + ".log");
    LeaseFsConfig config =
        leader
            .clientConfig()
            .withWritesOn(newChunk)
            .withTimeout(Duration.ofMinutes(1).plusNanos(2 * host.terms().ttlNanos()));
    SampleWriter started = new SampleWriter(path, host.wallMillis());
    writer = Optional.of(started);
    thread.execute(() -> started.run(config));
    return path;
  }

  private FilePath stop() {
    SampleWriter running = requireRunning();
    running.stop();
    return running.progress().path();
  }

  private ServerId kill() {
    if (await(leader.admin().status()).nodesLive() < MIN_LIVE_TO_KILL) {
      throw new IllegalArgumentException(
          "too few chunkservers would be left for a failover; restart one first");
    }
    return fault("kill");
  }

  private ServerId fault(String command, String... arguments) {
    NodeStatus primary = primary(requireRunning().progress().path());
    logger.warn("console injects a fault command={} server={}", command, primary.server());
    inject(
        leader.chunkServer(primary, await(leader.admin().status()).clusterId())::fault,
        command,
        List.of(arguments));
    return primary.server();
  }

  /**
   * A busy server may die or freeze before it has answered. That counts as success if it has just
   * accepted a harmless fault command.
   */
  static void inject(
      BiFunction<String, List<String>, CompletableFuture<List<String>>> server,
      String command,
      List<String> arguments) {
    await(server.apply("ls", List.of()));
    Tolerated.run(
        () -> await(server.apply(command, arguments)), ErrorCode.UNREACHABLE, ErrorCode.TIMED_OUT);
  }

  private NodeStatus primary(FilePath path) {
    int last = Math.max(0, await(leader.files().stat(path)).chunkCount() - 1);
    Optional<ServerId> primary =
        await(leader.files().layout(path, last, 1)).chunks().stream()
            .findFirst()
            .flatMap(ChunkLayout::primary)
            .map(location -> location.member().server());
    return await(leader.admin().nodes()).stream()
        .filter(node -> primary.equals(Optional.of(node.server())))
        .findFirst()
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.BUSY, path + " has no live primary", "wait for the failover"));
  }

  private Optional<SampleWriter> running() {
    return writer.filter(one -> one.progress().state() == SampleWriter.State.WRITING);
  }

  private SampleWriter requireRunning() {
    return running()
        .orElseThrow(() -> new IllegalArgumentException("start the sample writer first"));
  }

  @Override
  public void close() {
    writer.ifPresent(SampleWriter::stop);
    thread.close();
  }
}
