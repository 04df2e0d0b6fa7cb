package io.leasefs.common.rpc.channel;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.proto.v1.CallBatch;
import io.leasefs.proto.v1.CallProto;
import io.leasefs.proto.v1.ReplyBatch;
import io.leasefs.proto.v1.ReplyProto;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends a busy client's unary calls to a server over one stream, where concurrent calls share
 * messages and none needs HTTP/2 headers or a timer of its own. The stream opens after a burst of
 * calls and closes when idle. Thread-safe; never blocks.
 */
final class BatchClient {
  /** This many calls within one tick open a stream. */
  private static final int BURST = 16;

  /** How often deadlines and idleness are checked. */
  private static final long TICK_NANOS = 250_000_000L;

  /** For this long after a busy direct stream has become idle, one call opens the next. */
  private static final long RESUME_NANOS = 10_000_000_000L;

  private static final long UNSUPPORTED_NANOS = 60_000_000_000L;
  private static final int MAX_REQUEST_BYTES = 16 << 10;

  private final RemoteCalls calls;

  // These and the fields of every CallStream are guarded by this.
  private volatile @Nullable CallStream current;
  private long burstStart = System.nanoTime();
  private int burstCalls;
  private long resumeUntil = System.nanoTime();

  private record Pending<R>(
      MethodDescriptor<?, R> method, ClientCall.Listener<R> listener, long deadline) {
    void succeed(ByteString response) throws InvalidProtocolBufferException {
      listener.onMessage(Methods.parse(method.getResponseMarshaller(), response));
      listener.onClose(Status.OK, new Metadata());
    }
  }

  BatchClient(RemoteCalls calls) {
    this.calls = calls;
  }

  /** Starts a call; false if it must be made as an ordinary call. */
  <Q, R> boolean tryCall(
      MethodDescriptor<Q, R> method,
      Q request,
      long timeoutNanos,
      ClientCall.Listener<R> listener) {
    if (!Methods.isBatched(method)
        || !(request instanceof MessageLite message)
        || message.getSerializedSize() > MAX_REQUEST_BYTES) {
      return false;
    }
    long now = System.nanoTime();
    CallStream open = current;
    if (open != null) {
      return open.add(new Pending<>(method, listener, now + timeoutNanos), message);
    }
    CallStream opened;
    synchronized (this) {
      if (current != null) {
        return false;
      }
      if (now - burstStart > TICK_NANOS) {
        burstStart = now;
        burstCalls = 0;
      }
      if (++burstCalls != BURST && now - resumeUntil >= 0) {
        return false;
      }
      resumeUntil = now;
      opened = new CallStream();
      current = opened;
    }
    opened.open();
    return false;
  }

  private final class CallStream extends ClientCall.Listener<ReplyBatch> {
    /** Oldest first. */
    private final Map<Long, Pending<?>> pending = new LinkedHashMap<>();

    private volatile @Nullable ClientCall<CallBatch, ReplyBatch> call;

    /** Set once the server has accepted the stream. */
    private @Nullable BatchSender<CallProto> sender;

    /** Whether the connection may serve a later stream: it is direct, and has given no trouble. */
    private volatile boolean reusable;

    /** Used only by {@link #send}, whose calls do not overlap. */
    private boolean ended;

    private long lastId;
    private long lastIdAtTick = -1;

    void open() {
      call = calls.batchStream();
      call().start(this, new Metadata());
      call().request(Integer.MAX_VALUE);
      scheduleTick();
    }

    private ClientCall<CallBatch, ReplyBatch> call() {
      return Objects.requireNonNull(call);
    }

    /** Sends outside the lock, which the reply needs. */
    boolean add(Pending<?> added, MessageLite request) {
      CallProto.Builder next =
          CallProto.newBuilder()
              .setMethod(Methods.name(added.method()))
              .setRequest(request.toByteString());
      BatchSender<CallProto> accepted;
      boolean previousAnswered;
      synchronized (BatchClient.this) {
        accepted = sender;
        if (accepted == null || !equals(current) || pending.size() >= Methods.MAX_BATCHED_CALLS) {
          return false;
        }
        previousAnswered = !pending.containsKey(lastId);
        pending.put(++lastId, added);
        next.setId(lastId);
      }
      if (previousAnswered) {
        accepted.addLone(next.build());
      } else {
        accepted.add(next.build());
      }
      return true;
    }

    @Override
    public void onHeaders(Metadata headers) {
      synchronized (BatchClient.this) {
        sender = BatchSender.overGrpc(calls.channels().timers(), this::send);
      }
    }

    /** A direct port sends no headers. Its offer has shown that the master accepts the stream. */
    @Override
    public void onReady() {
      DataConnection direct = call().getAttributes().get(DataConnection.OF_CALL);
      synchronized (BatchClient.this) {
        if (direct != null && sender == null) {
          direct.acceptLargeReplies();
          reusable = true;
          sender = BatchSender.over(direct, this::send);
        }
      }
    }

    /** An empty call marks the end of the stream. */
    private void send(List<CallProto> batch) {
      if (ended) {
        return; // These calls expired before their threads could send them.
      }
      for (CallProto each : batch) {
        ended |= each.getId() == 0;
      }
      if (!ended) {
        call().sendMessage(CallBatch.newBuilder().addAllCalls(batch).build());
      } else if (reusable) {
        call().halfClose();
      } else {
        call().cancel("no longer used", null);
      }
    }

    @Override
    public void onMessage(ReplyBatch batch) {
      for (ReplyProto reply : batch.getRepliesList()) {
        Pending<?> answered;
        synchronized (BatchClient.this) {
          answered = pending.remove(reply.getId());
        }
        if (answered != null) {
          complete(answered, reply);
        }
      }
    }

    private void complete(Pending<?> answered, ReplyProto reply) {
      try {
        if (reply.hasResponse()) {
          answered.succeed(reply.getResponse());
          return;
        }
        StatusRuntimeException error =
            StatusProto.toStatusRuntimeException(com.google.rpc.Status.parseFrom(reply.getError()));
        Metadata trailers = Objects.requireNonNull(error.getTrailers());
        if (StatusMapper.suggestsWrongServer(error.getStatus(), trailers)) {
          reusable = false;
          retire();
          calls.connection().resolveAgain();
        }
        answered.listener().onClose(error.getStatus(), trailers);
      } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
        answered.listener().onClose(Status.INTERNAL.withCause(e), new Metadata());
      }
    }

    /** Takes no more calls; the stream closes once those in progress have ended. */
    private void retire() {
      synchronized (BatchClient.this) {
        if (equals(current)) {
          current = null;
        }
      }
    }

    private void scheduleTick() {
      try {
        var unused =
            calls.channels().timers().schedule(this::tick, TICK_NANOS, TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException closed) {
        onClose(Status.UNAVAILABLE.withCause(closed), new Metadata());
      }
    }

    private void tick() {
      List<Pending<?>> expired;
      BatchSender<CallProto> accepted;
      boolean finished;
      synchronized (BatchClient.this) {
        expired = removeExpired();
        // Retiring after a timeout bounds what can queue up for a server that does not read.
        if (!expired.isEmpty() || lastId == lastIdAtTick) {
          if (equals(current) && reusable && lastId >= BURST) {
            resumeUntil = System.nanoTime() + RESUME_NANOS;
          }
          retire();
        }
        lastIdAtTick = lastId;
        finished = pending.isEmpty() && !equals(current);
        accepted = sender;
      }
      expired.forEach(late -> late.listener().onClose(Status.DEADLINE_EXCEEDED, new Metadata()));
      if (!finished) {
        scheduleTick();
      } else if (accepted == null) {
        call().cancel("not accepted in time", null);
      } else {
        accepted.add(CallProto.getDefaultInstance());
      }
    }

    private List<Pending<?>> removeExpired() {
      List<Pending<?>> expired = new ArrayList<>();
      long now = System.nanoTime();
      for (var each = pending.entrySet().iterator(); each.hasNext(); ) {
        Map.Entry<Long, Pending<?>> entry = each.next();
        if (now - entry.getValue().deadline() < 0) {
          continue;
        }
        reusable = false;
        expired.add(entry.getValue());
        Objects.requireNonNull(sender)
            .add(CallProto.newBuilder().setId(entry.getKey()).setCancel(true).build());
        each.remove();
      }
      return expired;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      List<Pending<?>> unanswered;
      synchronized (BatchClient.this) {
        retire();
        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
          burstStart = System.nanoTime() + UNSUPPORTED_NANOS;
        }
        unanswered = List.copyOf(pending.values());
        pending.clear();
      }
      Status lost =
          Status.UNAVAILABLE.withDescription(status.getDescription()).withCause(status.getCause());
      unanswered.forEach(each -> each.listener().onClose(lost, new Metadata()));
    }
  }
}
