package io.leasefs.master.log.ratis;

import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Asks gRPC for several of the leader's appends at a time. Ratis asks for the next one after each,
 * which wakes the event loop. The appends are still handled one by one, in order.
 */
final class AppendReadAhead implements ServerInterceptor {
  /** As many as a leader sends before it waits for an answer. */
  static final int MESSAGES = 8;

  private static final String APPEND =
      RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName();

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    boolean appends = call.getMethodDescriptor().getFullMethodName().equals(APPEND);
    return next.startCall(appends ? new Call<>(call) : call, headers);
  }

  private static final class Call<Q, R> extends SimpleForwardingServerCall<Q, R> {
    /** The messages that gRPC has been asked for, and the handler has not asked for yet. */
    private int ahead;

    Call(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public synchronized void request(int messages) {
      if (ahead < messages) {
        int more = Math.max(MESSAGES, messages);
        super.request(more);
        ahead += more;
      }
      ahead -= messages;
    }
  }
}
