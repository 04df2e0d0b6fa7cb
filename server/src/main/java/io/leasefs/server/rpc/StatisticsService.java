package io.leasefs.server.rpc;

import io.grpc.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import io.leasefs.common.rpc.table.StatisticsRpcs;
import io.leasefs.proto.v1.GetStatisticsResponse;
import io.leasefs.server.disk.MountTable;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Serves a chunkserver's counters from its metrics, so that the console agrees with Prometheus. */
public final class StatisticsService implements ListenerExtension {
  private final MeterRegistry metrics;
  private final Set<String> fileSystems;

  public StatisticsService(MeterRegistry metrics, List<Path> dataDirectories) {
    this.metrics = metrics;
    this.fileSystems = identify(dataDirectories);
  }

  @Override
  public void configure(ServerBuilder<?> builder, List<ServerServiceDefinition> services) {
    builder.addService(StatisticsRpcs.TABLE.bind(this::statistics).build());
  }

  private GetStatisticsResponse statistics() {
    FunctionCounter direct = metrics.find("leasefs.direct.read.bytes").functionCounter();
    return GetStatisticsResponse.newBuilder()
        .setWrittenBytes(rpcBytes("received", "Mutate") + rpcBytes("received", "StoreChunks"))
        .setReadBytes(rpcBytes("sent", "Read") + (direct == null ? 0 : (long) direct.count()))
        .setCopiedBytes(rpcBytes("sent", "Copy"))
        .addAllFileSystems(fileSystems)
        .build();
  }

  private long rpcBytes(String direction, String method) {
    Counter counter =
        metrics.find("leasefs.rpc." + direction + ".bytes").tag("method", method).counter();
    return counter == null ? 0 : (long) counter.count();
  }

  private static Set<String> identify(List<Path> directories) {
    try {
      Set<String> ids = new HashSet<>();
      for (Path directory : directories) {
        ids.add(MountTable.fileSystemId(directory));
      }
      return Collections.unmodifiableSet(ids);
    } catch (IOException | UnsupportedOperationException notLinux) {
      return Set.of();
    }
  }
}
