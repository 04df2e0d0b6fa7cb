package io.leasefs.common.api;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * What {@code leasefs doctor} and {@code leasefs df --report} ask a server. No call needs a leader
 * or changes anything.
 */
public interface DiagnosticsApi {
  /** The most servers that one call connects to. */
  int MAX_TARGETS = 32;

  CompletableFuture<HostReport> describeHost();

  CompletableFuture<ClockReading> readClock();

  /** The chunkservers in a master's copy of the metadata. */
  default CompletableFuture<List<Target>> listRegistered() {
    return servedOnlyBy("masters");
  }

  /**
   * Makes a master ask a chunkserver to connect to these peers and to all masters. The caller gives
   * only names, so it cannot direct a connection out of the cluster.
   */
  default CompletableFuture<List<Link>> checkLinks(ServerId from, List<ServerId> peers) {
    return servedOnlyBy("masters");
  }

  /** Makes a chunkserver connect to these servers and to the masters in its settings. */
  default CompletableFuture<List<Link>> probeLinks(List<Target> targets) {
    return servedOnlyBy("chunkservers");
  }

  /** Makes a chunkserver measure the next files in its data directories. */
  @Internal
  default CompletableFuture<SpaceUsage.DiskPage> measureDisks(SpaceUsage.DiskCursor cursor) {
    return servedOnlyBy("chunkservers");
  }

  private static <T> CompletableFuture<T> servedOnlyBy(String servers) {
    return CompletableFuture.failedFuture(
        LeaseFsException.invalid("only " + servers + " answer this call"));
  }

  /**
   * The conditions under which a server runs.
   *
   * @param admin the admin port, unless it is on loopback or the server has an external listener
   * @param certificateExpiryMillis Unix time; 0 without TLS
   * @param reloadProblem why the TLS files on disk are not in use; otherwise empty
   * @param clientExpiryMillis when the certificates of a master's clients expire, by name
   */
  record HostReport(
      Optional<ServerAddress> admin,
      long certificateExpiryMillis,
      String reloadProblem,
      Limits limits,
      List<Mount> mounts,
      Map<String, Long> clientExpiryMillis) {}

  /** The limits of a process. {@code memoryBytes} is that of its machine or container. */
  record Limits(
      long openFiles,
      long maxOpenFiles,
      int liveHeapPercent,
      long maxHeapBytes,
      long memoryBytes) {}

  /**
   * The file system that holds a data directory, or a subdirectory of one.
   *
   * @param id identifies it across machines
   * @param type as in /proc/mounts; empty if unknown
   * @param failure why it could not be examined; otherwise empty
   */
  record Mount(
      String path,
      String id,
      String type,
      List<String> options,
      long freeBytes,
      long totalBytes,
      String failure) {
    public static Mount failed(String path, String failure) {
      return new Mount(path, "", "", List.of(), 0, 0, failure);
    }
  }

  /** A server's lease clock and wall clock. {@code process} changes when it restarts. */
  record ClockReading(long process, long nanos, long wallMillis) {}

  /** A server to connect to. */
  record Target(String name, boolean master, ServerAddress address) {
    /** A master of which only the address is known. */
    public static Target masterAt(ServerAddress address) {
      return new Target(address.toString(), true, address);
    }

    public static Target chunkserver(ServerId name, ServerAddress address) {
      return new Target(name.name(), false, address);
    }
  }

  /** The result of connecting to a server. */
  record Link(Target target, LinkState state, String detail) {}

  /** How far a connection got. */
  enum LinkState {
    OPEN,
    UNREACHABLE,
    /** One side does not accept the other's certificate. */
    REFUSED,
    /** Only the gRPC port can be reached. */
    DIRECT_BLOCKED,
    /** The address is translated, so the direct port is not used. */
    DIRECT_NOT_OFFERED,
    /** The server refuses all calls until it has reached a master. */
    STARTING;

    public boolean carriesCalls() {
      return this == OPEN || this == DIRECT_BLOCKED || this == DIRECT_NOT_OFFERED;
    }
  }
}
