package io.leasefs.server.diagnostics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.ReadClockResponse;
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
  public CompletableFuture<ReadClockResponse> readClock() {
    return CompletableFuture.completedFuture(
        ReadClockResponse.newBuilder()
            .setProcess(processId)
            .setNanos(clock.nanos())
            .setWallMillis(clock.wallMillis())
            .build());
  }

  @Override
  public CompletableFuture<DescribeHostResponse> describeHost() {
    return inBackground(this::report);
  }

  private DescribeHostResponse report() {
    var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    DescribeHostResponse.Builder report =
        DescribeHostResponse.newBuilder()
            .setCertificateExpiryMillis(
                process.tls().map(tls -> tls.expiry().toEpochMilli()).orElse(0L))
            .setReloadProblem(process.tls().flatMap(Tls::reloadProblem).orElse(""))
            .setOpenFiles(openFiles(system))
            .setMaxOpenFiles(system.getMaxFileDescriptorCount())
            .setLiveHeapPercent((int) (100 * new LiveHeap().fraction()))
            .setMaxHeapBytes(Runtime.getRuntime().maxMemory())
            .setMemoryBytes(system.getTotalMemorySize())
            .addAllMounts(mounts.inspect(directories.get()))
            .putAllClientExpiryMillis(clientExpiryMillis());
    exposedAdminPort().ifPresent(admin -> report.setAdmin(ProtoCodec.toProto(admin)));
    return report.build();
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

  private static long openFiles(UnixOperatingSystemMXBean system) {
    try {
      return system.getOpenFileDescriptorCount();
    } catch (InternalError e) {
      // Counting them takes one more descriptor.
      return system.getMaxFileDescriptorCount();
    }
  }

  /** Runs blocking work on connections that are closed afterwards. */
  final CompletableFuture<List<LinkResultProto>> connecting(
      int targets, Function<DiagnosticsClient, List<LinkResultProto>> work) {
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
