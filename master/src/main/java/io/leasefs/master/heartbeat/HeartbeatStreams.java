package io.leasefs.master.heartbeat;

import io.leasefs.common.api.ClusterApi.HeartbeatStream;
import io.leasefs.common.api.Heartbeat.Request;
import io.leasefs.common.api.Heartbeat.Response;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The open heartbeat streams. They outlive terms and deliver to the current term's service. */
public final class HeartbeatStreams {

  /** One stream; a server's newest replaces its older ones. */
  final class Stream implements HeartbeatStream {
    final Consumer<Response> responses;
    final Consumer<String> broken;
    boolean open = true;
    @Nullable ServerId server;
    @Nullable Request newest;

    /**
     * The newest request confirmed by a barrier, which is the one that gets the reply. Under load,
     * {@link #newest} is always ahead of it and is the best view of the server's leases.
     */
    @Nullable Request backed;

    /** When the server may be told of ended sessions again. */
    long nextNoticeNanos = Long.MIN_VALUE;

    Stream(Consumer<Response> responses, Consumer<String> broken) {
      this.responses = responses;
      this.broken = broken;
    }

    @Override
    public void send(Request request) {
      serial.execute(() -> service.get().received(this, request));
    }

    @Override
    public void close() {
      serial.execute(() -> service.get().closed(this));
    }
  }

  record Accepted(SessionId session, long sequence) {}

  final Map<ServerId, Stream> byServer = new TreeMap<>();

  /** The newest request accepted from each server, over all its streams. */
  final Map<ServerId, Accepted> accepted = new TreeMap<>();

  long responseNumber;
  private final Executor serial;
  private final Supplier<HeartbeatService> service;

  public HeartbeatStreams(Executor serial, Supplier<HeartbeatService> service) {
    this.serial = serial;
    this.service = service;
  }

  /** Opens a stream; any thread. */
  public HeartbeatStream open(Consumer<Response> responses, Consumer<String> broken) {
    return new Stream(responses, broken);
  }
}
