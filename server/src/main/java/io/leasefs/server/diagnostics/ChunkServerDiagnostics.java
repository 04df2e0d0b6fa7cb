package io.leasefs.server.diagnostics;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.DiskCursorProto;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkTargetProto;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.server.start.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;

/** The diagnostics of a chunkserver, which tests its links and measures its disks. */
public final class ChunkServerDiagnostics extends HostDiagnostics {
  private final List<ServerAddress> configuredMasters;
  private final Function<DiskCursorProto, MeasureDisksResponse> meter;

  public ChunkServerDiagnostics(
      ServerProcess process,
      Clock clock,
      Supplier<List<Path>> directories,
      List<ServerAddress> configuredMasters,
      Function<DiskCursorProto, MeasureDisksResponse> meter) {
    super(process, clock, directories);
    this.configuredMasters = configuredMasters;
    this.meter = meter;
  }

  @Override
  public CompletableFuture<MeasureDisksResponse> measureDisks(DiskCursorProto cursor) {
    // On a virtual thread, a disk that hangs would block a carrier that other calls need.
    return inBackground(
        () -> meter.apply(cursor), Thread.ofPlatform().name("disk-meter").daemon()::start);
  }

  @Override
  public CompletableFuture<List<LinkResultProto>> probeLinks(List<LinkTargetProto> targets) {
    List<ServerAddress> addresses = targets.stream().map(Links::address).toList();
    List<LinkTargetProto> all = new ArrayList<>(targets);
    for (ServerAddress master : configuredMasters) {
      if (!addresses.contains(master)) {
        all.add(Links.masterAt(master));
      }
    }
    return connecting(
        targets.size(),
        client ->
            all.stream().gather(Gatherers.mapConcurrent(MAX_TARGETS, client::probe)).toList());
  }
}
