package io.leasefs.common.api;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.DiskCursorProto;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkTargetProto;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.proto.v1.ReadClockResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * What {@code leasefs doctor} and {@code leasefs df --report} ask a server. No call needs a leader
 * or changes anything.
 */
public interface DiagnosticsApi {
  /** The most servers that one call connects to. */
  int MAX_TARGETS = 32;

  CompletableFuture<DescribeHostResponse> describeHost();

  CompletableFuture<ReadClockResponse> readClock();

  /** The chunkservers in a master's copy of the metadata. */
  default CompletableFuture<List<LinkTargetProto>> listRegistered() {
    return servedOnlyBy("masters");
  }

  /**
   * Makes a master ask a chunkserver to connect to these peers and to all masters. The caller gives
   * only names, so it cannot direct a connection out of the cluster.
   */
  default CompletableFuture<List<LinkResultProto>> checkLinks(ServerId from, List<ServerId> peers) {
    return servedOnlyBy("masters");
  }

  /** Makes a chunkserver connect to these servers and to the masters in its settings. */
  default CompletableFuture<List<LinkResultProto>> probeLinks(List<LinkTargetProto> targets) {
    return servedOnlyBy("chunkservers");
  }

  /** Makes a chunkserver measure the next files in its data directories. */
  @Internal
  default CompletableFuture<MeasureDisksResponse> measureDisks(DiskCursorProto cursor) {
    return servedOnlyBy("chunkservers");
  }

  private static <T> CompletableFuture<T> servedOnlyBy(String servers) {
    return CompletableFuture.failedFuture(
        LeaseFsException.invalid("only " + servers + " answer this call"));
  }
}
