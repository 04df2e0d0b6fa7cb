package io.leasefs.server.rpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;

/** Counts the calls that bypass gRPC, so that a graceful stop can wait for them. Thread-safe. */
final class RunningCalls implements ServerInterceptor {
  // Guarded by this.
  private int running;
  private boolean stopping;

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!tryBegin()) {
      call.close(Status.UNAVAILABLE.withDescription("the server is stopping"), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onComplete() {
        end();
        super.onComplete();
      }

      @Override
      public void onCancel() {
        end();
        super.onCancel();
      }
    };
  }

  /** Refuses new calls, and waits up to the timeout for the running ones. */
  synchronized void stop(long timeoutNanos) throws InterruptedException {
    stopping = true;
    long end = System.nanoTime() + timeoutNanos;
    for (long left = timeoutNanos; running > 0 && left > 0; left = end - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  private synchronized boolean tryBegin() {
    if (!stopping) {
      running++;
    }
    return !stopping;
  }

  private synchronized void end() {
    running--;
    notifyAll();
  }
}
