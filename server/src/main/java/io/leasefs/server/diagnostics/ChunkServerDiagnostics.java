package io.leasefs.server.diagnostics;

import io.leasefs.common.api.DiagnosticsApi.Link;
import io.leasefs.common.api.DiagnosticsApi.Target;
import io.leasefs.common.api.SpaceUsage.DiskCursor;
import io.leasefs.common.api.SpaceUsage.DiskPage;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ServerAddress;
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
  private final Function<DiskCursor, DiskPage> meter;

  public ChunkServerDiagnostics(
      ServerProcess process,
      Clock clock,
      Supplier<List<Path>> directories,
      List<ServerAddress> configuredMasters,
      Function<DiskCursor, DiskPage> meter) {
    super(process, clock, directories);
    this.configuredMasters = configuredMasters;
    this.meter = meter;
  }

  @Override
  public CompletableFuture<DiskPage> measureDisks(DiskCursor cursor) {
    // On a virtual thread, a disk that hangs would block a carrier that other calls need.
    return inBackground(
        () -> meter.apply(cursor), Thread.ofPlatform().name("disk-meter").daemon()::start);
  }

  @Override
  public CompletableFuture<List<Link>> probeLinks(List<Target> targets) {
    List<Target> all = new ArrayList<>(targets);
    for (ServerAddress master : configuredMasters) {
      if (targets.stream().noneMatch(target -> target.address().equals(master))) {
        all.add(Target.masterAt(master));
      }
    }
    return connecting(
        targets.size(),
        client ->
            all.stream().gather(Gatherers.mapConcurrent(MAX_TARGETS, client::probe)).toList());
  }
}
