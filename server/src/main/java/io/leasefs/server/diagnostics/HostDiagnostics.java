package io.leasefs.server.diagnostics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.server.metrics.LiveHeap;
import io.leasefs.server.start.ServerKeys;
import io.leasefs.server.start.ServerProcess;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Supplier;

/** The diagnostics that masters and chunkservers have in common, on one listener. Thread-safe. */
public abstract class HostDiagnostics implements DiagnosticsApi {
  private static final int MAX_CALLS = 64;

  private final ServerProcess process;
  private final Clock clock;
  private final Supplier<List<Path>> directories;
  private final long processId = ThreadLocalRandom.current().nextLong();
  private final MountInspector mounts = new MountInspector();
  private final Semaphore calls = new Semaphore(MAX_CALLS);

  HostDiagnostics(ServerProcess process, Clock clock, Supplier<List<Path>> directories) {
    this.process = process;
    this.clock = clock;
    this.directories = directories;
  }

  @Override
  public CompletableFuture<ClockReading> readClock() {
    return CompletableFuture.completedFuture(
        new ClockReading(processId, clock.nanos(), clock.wallMillis()));
  }

  @Override
  public CompletableFuture<HostReport> describeHost() {
    return inBackground(() ->
        new HostReport(
            exposedAdminPort(),
            process.tls().map(tls -> tls.expiry().toEpochMilli()).orElse(0L),
            process.tls().flatMap(Tls::reloadProblem).orElse(""),
            limits(),
            mounts.inspect(directories.get()),
            clientExpiryMillis()));
  }

  /** Only masters report these, because every client connects to one. */
  Map<String, Long> clientExpiryMillis() {
    return Map.of();
  }

  /** A server with an external listener does not know to which port its admin port is mapped. */
  private Optional<ServerAddress> exposedAdminPort() {
    Map<String, Object> facts = process.facts();
    if (process.config().find(ServerKeys.LISTEN_EXTERNAL).isEmpty()
        && facts.get("admin") instanceof ServerAddress admin
        && facts.get("address") instanceof ServerAddress advertised) {
      InetAddress bound =
          new InetSocketAddress(process.config().get(ServerKeys.ADMIN).host(), 0).getAddress();
      if (bound != null && !bound.isLoopbackAddress()) {
        return Optional.of(
            bound.isAnyLocalAddress() ? new ServerAddress(advertised.host(), admin.port()) : admin);
      }
    }
    return Optional.empty();
  }

  private static Limits limits() {
    var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    return new Limits(
        openFiles(system),
        system.getMaxFileDescriptorCount(),
        (int) (100 * new LiveHeap().fraction()),
        Runtime.getRuntime().maxMemory(),
        system.getTotalMemorySize());
  }

  private static long openFiles(UnixOperatingSystemMXBean system) {
    try {
      return system.getOpenFileDescriptorCount();
    } catch (InternalError e) {
      // Counting them takes one more descriptor.
      return system.getMaxFileDescriptorCount();
    }
  }

  /** Runs blocking work on connections that are closed afterwards. */
  final CompletableFuture<List<Link>> connecting(
      int targets, Function<DiagnosticsClient, List<Link>> work) {
    if (targets > MAX_TARGETS) {
      throw LeaseFsException.invalid("one call can check at most " + MAX_TARGETS + " servers");
    }
    return inBackground(() -> {
      try (DiagnosticsClient client = new DiagnosticsClient(process.tls())) {
        return work.apply(client);
      }
    });
  }

  private <T> CompletableFuture<T> inBackground(Supplier<T> work) {
    return inBackground(work, Thread::startVirtualThread);
  }

  final <T> CompletableFuture<T> inBackground(Supplier<T> work, Executor thread) {
    if (!calls.tryAcquire()) {
      throw new LeaseFsException(ErrorCode.BUSY, "too many checks are running", "try again later");
    }
    return CompletableFuture.supplyAsync(work, thread).whenComplete((_, _) -> calls.release());
  }
}
