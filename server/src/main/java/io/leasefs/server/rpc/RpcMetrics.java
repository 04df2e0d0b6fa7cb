package io.leasefs.server.rpc;

import com.google.common.base.Suppliers;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Measures calls, latency and bytes per RPC. A method's series appear at its first call. */
public final class RpcMetrics implements ListenerExtension {
  private static final Duration[] BUCKETS =
      LongStream.of(1, 2, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10_000)
          .mapToObj(Duration::ofMillis)
          .toArray(Duration[]::new);
  private static final ServerStreamTracer UNMEASURED = new ServerStreamTracer() {};

  private final MeterRegistry registry;

  public RpcMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public List<ServerStreamTracer.Factory> tracers(List<ServerServiceDefinition> services) {
    // Only declared methods are measured, so that callers cannot create series.
    Map<String, Supplier<Meters>> methods = new HashMap<>();
    for (ServerServiceDefinition service : services) {
      for (MethodDescriptor<?, ?> method : service.getServiceDescriptor().getMethods()) {
        methods.put(method.getFullMethodName(), Suppliers.memoize(() -> new Meters(method)));
      }
    }
    return List.of(
        new ServerStreamTracer.Factory() {
          @Override
          public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            Supplier<Meters> meters = methods.get(method);
            return meters == null ? UNMEASURED : new CallTracer(meters.get());
          }
        });
  }

  private final class Meters {
    final String method;
    final Counter received;
    final Counter sent;
    final Map<Status.Code, Counter> calls = new ConcurrentHashMap<>();

    /** Null for a stream of requests, whose lifetime is not a latency. */
    final @Nullable Timer duration;

    Meters(MethodDescriptor<?, ?> descriptor) {
      method = String.valueOf(descriptor.getBareMethodName());
      received = counter("received.bytes", "bytes of request messages").register(registry);
      sent = counter("sent.bytes", "bytes of response messages").register(registry);
      duration =
          descriptor.getType().clientSendsOneMessage()
              ? Timer.builder("leasefs.rpc.duration")
                  .description("time to serve a call")
                  .tag("method", method)
                  .serviceLevelObjectives(BUCKETS)
                  .register(registry)
              : null;
    }

    void finished(Status.Code code, long nanos) {
      calls.computeIfAbsent(code, this::callCounter).increment();
      if (duration != null) {
        duration.record(nanos, TimeUnit.NANOSECONDS);
      }
    }

    private Counter callCounter(Status.Code code) {
      return counter("calls", "finished calls").tag("code", code.name()).register(registry);
    }

    private Counter.Builder counter(String name, String description) {
      return Counter.builder("leasefs.rpc." + name).description(description).tag("method", method);
    }
  }

  private static final class CallTracer extends ServerStreamTracer {
    private final Meters meters;
    private final long startNanos = System.nanoTime();

    CallTracer(Meters meters) {
      this.meters = meters;
    }

    @Override
    public void inboundWireSize(long bytes) {
      meters.received.increment((double) bytes);
    }

    @Override
    public void outboundWireSize(long bytes) {
      meters.sent.increment((double) bytes);
    }

    @Override
    public void streamClosed(Status status) {
      meters.finished(status.getCode(), System.nanoTime() - startNanos);
    }
  }
}
