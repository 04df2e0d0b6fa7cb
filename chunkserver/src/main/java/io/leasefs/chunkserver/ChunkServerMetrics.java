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
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Registers the metrics of a chunkserver process. */
final class ChunkServerMetrics {
  private final MeterRegistry metrics;

  ChunkServerMetrics(MeterRegistry metrics) {
    this.metrics = metrics;
  }

  void register(ChunkServer server, VolumeSet volumes) {
    gauge("leasefs.flight.bytes", "payload under way", server::flightBytes);
    gauge("leasefs.leases.held", "chunk leases held", () -> server.standing().leases());
    gauge("leasefs.chunks", "copies of chunks", () -> server.standing().chunks());
    gauge(
        "leasefs.disk.stalled.nanos",
        "how long the oldest disk action has been waiting",
        volumes::stalledNanos);
    counter(
        "leasefs.pack.compactions",
        "packs whose live records have been moved",
        volumes::packCompactions);
    counter(
        "leasefs.direct.write.bytes", "bytes written with direct I/O", DirectWriter::writtenBytes);
    counter(
        "leasefs.forwarded.chunks",
        "small chunks passed to the next server of a chain",
        server::forwardedChunks);
    counter(
        "leasefs.reflinked.bytes",
        "bytes that copies on write have shared instead of writing them",
        server::reflinkedBytes);
    gauge("leasefs.payload.buffers", "pooled payload buffers in use", PayloadPool::buffersInUse);
  }

  void register(Traffic heartbeats) {
    counter(
        "leasefs.heartbeats.answered",
        "answers of the master to heartbeats",
        heartbeats::messagesReceived);
    counter(
        "leasefs.heartbeat.bytes",
        "bytes of heartbeats and their answers",
        () -> heartbeats.bytesSent() + heartbeats.bytesReceived());
  }

  void register(DirectPort port, DataServer data) {
    counter("leasefs.direct.read.bytes", "bytes sent by direct reads", port::bytesSent);
    gauge("leasefs.data.connections", "open connections of the data protocol", data::connections);
  }

  void register(ChunkServerEndpoint endpoint) {
    String name = "leasefs.write.received.bytes";
    String description = "payload bytes received from writers and from the previous replica";
    counter(name, description, endpoint::directBytes, "transport", "direct");
    counter(name, description, endpoint::grpcBytes, "transport", "grpc");
  }

  private void gauge(String name, String description, Supplier<Number> value) {
    var _ = Gauge.builder(name, value).description(description).register(metrics);
  }

  /** A counter refers to its object weakly, so that is the registry, which outlives the counter. */
  private void counter(String name, String description, LongSupplier value, String... tags) {
    var _ =
        FunctionCounter.builder(name, metrics, _ -> (double) value.getAsLong())
            .description(description)
            .tags(tags)
            .register(metrics);
  }
}
