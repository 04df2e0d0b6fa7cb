package io.leasefs.chunkserver;

import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.rpc.channel.Traffic;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.server.disk.DirectWriter;
import io.leasefs.server.rpc.ChunkServerEndpoint;
import io.leasefs.server.rpc.DataServer;
import io.leasefs.server.rpc.direct.DirectPort;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.ToDoubleFunction;

/** Registers the metrics of a chunkserver process. */
final class ChunkServerMetrics {
  private ChunkServerMetrics() {}

  static void register(MeterRegistry metrics, ChunkServer server, VolumeSet volumes) {
    var _ =
        Gauge.builder("leasefs.flight.bytes", server, ChunkServer::flightBytes)
            .description("payload under way")
            .register(metrics);
    var _ =
        Gauge.builder("leasefs.leases.held", server, s -> s.standing().leases())
            .description("chunk leases held")
            .register(metrics);
    var _ =
        Gauge.builder("leasefs.chunks", server, s -> s.standing().chunks())
            .description("copies of chunks")
            .register(metrics);
    var _ =
        Gauge.builder("leasefs.disk.stalled.nanos", volumes, VolumeSet::stalledNanos)
            .description("how long the oldest disk action has been waiting")
            .register(metrics);
    var _ =
        FunctionCounter.builder("leasefs.pack.compactions", volumes, VolumeSet::packCompactions)
            .description("packs whose live records have been moved")
            .register(metrics);
    var _ =
        FunctionCounter.builder(
                "leasefs.direct.write.bytes", server, _ -> DirectWriter.writtenBytes())
            .description("bytes written with direct I/O")
            .register(metrics);
    var _ =
        FunctionCounter.builder("leasefs.forwarded.chunks", server, ChunkServer::forwardedChunks)
            .description("small chunks passed to the next server of a chain")
            .register(metrics);
    var _ =
        FunctionCounter.builder("leasefs.reflinked.bytes", server, ChunkServer::reflinkedBytes)
            .description("bytes that copies on write have shared instead of writing them")
            .register(metrics);
    var _ =
        Gauge.builder("leasefs.payload.buffers", PayloadPool::buffersInUse)
            .description("pooled payload buffers in use")
            .register(metrics);
  }

  static void register(MeterRegistry metrics, Traffic heartbeats) {
    var _ =
        FunctionCounter.builder(
                "leasefs.heartbeats.answered", heartbeats, Traffic::messagesReceived)
            .description("answers of the master to heartbeats")
            .register(metrics);
    var _ =
        FunctionCounter.builder(
                "leasefs.heartbeat.bytes", heartbeats, t -> t.bytesSent() + t.bytesReceived())
            .description("bytes of heartbeats and their answers")
            .register(metrics);
  }

  static void register(MeterRegistry metrics, DirectPort port, DataServer data) {
    var _ =
        FunctionCounter.builder("leasefs.direct.read.bytes", port, DirectPort::bytesSent)
            .description("bytes sent by direct reads")
            .register(metrics);
    var _ =
        Gauge.builder("leasefs.data.connections", data, DataServer::connections)
            .description("open connections of the data protocol")
            .register(metrics);
  }

  static void register(MeterRegistry metrics, ChunkServerEndpoint endpoint) {
    registerWrites(metrics, "direct", endpoint, ChunkServerEndpoint::directBytes);
    registerWrites(metrics, "grpc", endpoint, ChunkServerEndpoint::grpcBytes);
  }

  private static void registerWrites(
      MeterRegistry metrics,
      String transport,
      ChunkServerEndpoint endpoint,
      ToDoubleFunction<ChunkServerEndpoint> bytes) {
    var _ =
        FunctionCounter.builder("leasefs.write.received.bytes", endpoint, bytes)
            .description("payload bytes received from writers and from the previous replica")
            .tag("transport", transport)
            .register(metrics);
  }
}
