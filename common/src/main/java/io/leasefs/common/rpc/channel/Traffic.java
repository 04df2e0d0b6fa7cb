package io.leasefs.common.rpc.channel;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.concurrent.atomic.LongAdder;

/** Counts the gRPC messages and bytes of one {@link Channels}. Thread-safe. */
public final class Traffic {
  private final LongAdder messagesReceived = new LongAdder();
  private final LongAdder bytesSent = new LongAdder();
  private final LongAdder bytesReceived = new LongAdder();

  Traffic() {}

  public long messagesReceived() {
    return messagesReceived.sum();
  }

  /** Includes gRPC's framing, but not that of HTTP/2 and below. */
  public long bytesSent() {
    return bytesSent.sum();
  }

  /** Counted like {@link #bytesSent}. */
  public long bytesReceived() {
    return bytesReceived.sum();
  }

  /** Counts the calls that pass. */
  ClientInterceptor counting() {
    ClientStreamTracer.Factory factory = sharing(new Tracer());
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return next.newCall(method, options.withStreamTracerFactory(factory));
      }
    };
  }

  /** Counts the bytes of one call as they arrive. */
  static ClientStreamTracer.Factory receivedInto(LongAdder counter) {
    return sharing(
        new ClientStreamTracer() {
          @Override
          public void inboundWireSize(long bytes) {
            counter.add(bytes);
          }
        });
  }

  private static ClientStreamTracer.Factory sharing(ClientStreamTracer tracer) {
    return new ClientStreamTracer.Factory() {
      @Override
      public ClientStreamTracer newClientStreamTracer(
          ClientStreamTracer.StreamInfo info, Metadata headers) {
        return tracer;
      }
    };
  }

  private final class Tracer extends ClientStreamTracer {
    @Override
    public void inboundMessage(int number) {
      messagesReceived.increment();
    }

    @Override
    public void outboundWireSize(long bytes) {
      bytesSent.add(bytes);
    }

    @Override
    public void inboundWireSize(long bytes) {
      bytesReceived.add(bytes);
    }
  }
}
