package io.leasefs.common.rpc.channel;

import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call that waits for its transport to be chosen. It is not ready meanwhile, which bounds what
 * its caller queues. Thread-safe.
 */
final class DeferredCall<Q, R> extends ClientCall<Q, R> {
  private final Consumer<DeferredCall<Q, R>> chooser;
  private final ArrayDeque<Consumer<ClientCall<Q, R>>> queued = new ArrayDeque<>();
  private volatile @Nullable ClientCall<Q, R> delegate;

  // Guarded by this.
  private @Nullable Listener<R> undecided;
  private boolean failed;

  /** {@code chooser} runs at the start, and must lead to {@link #proceed} or {@link #fail}. */
  DeferredCall(Consumer<DeferredCall<Q, R>> chooser) {
    this.chooser = chooser;
  }

  @Override
  public void start(Listener<R> listener, Metadata headers) {
    synchronized (this) {
      undecided = listener;
    }
    chooser.accept(this);
  }

  /** Continues on this call. Returns false, without starting it, if this one was cancelled. */
  boolean proceed(ClientCall<Q, R> call) {
    Listener<R> listener;
    synchronized (this) {
      listener = undecided;
      undecided = null;
    }
    if (listener == null) {
      return false;
    }
    call.start(listener, new Metadata());
    for (Consumer<ClientCall<Q, R>> next = next(call); next != null; next = next(call)) {
      next.accept(call);
    }
    // The real call may have become ready while isReady() still returned false.
    listener.onReady();
    return true;
  }

  private synchronized @Nullable Consumer<ClientCall<Q, R>> next(ClientCall<Q, R> call) {
    Consumer<ClientCall<Q, R>> next = queued.poll();
    if (next == null) {
      delegate = call;
    }
    return next;
  }

  /** Ends the call. Returns false if it has proceeded or failed already. */
  boolean fail(Status status, Metadata trailers) {
    Listener<R> listener;
    synchronized (this) {
      listener = undecided;
      if (listener == null) {
        return false;
      }
      undecided = null;
      failed = true;
      queued.clear();
    }
    listener.onClose(status, trailers);
    return true;
  }

  private void run(Consumer<ClientCall<Q, R>> step) {
    ClientCall<Q, R> call = delegate;
    if (call == null) {
      synchronized (this) {
        call = delegate;
        if (call == null) {
          if (!failed) {
            queued.add(step);
          }
          return;
        }
      }
    }
    step.accept(call);
  }

  @Override
  public void request(int messages) {
    run(call -> call.request(messages));
  }

  @Override
  public void sendMessage(Q message) {
    run(call -> call.sendMessage(message));
  }

  @Override
  public void halfClose() {
    run(ClientCall::halfClose);
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    if (!fail(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata())) {
      run(call -> call.cancel(message, cause));
    }
  }

  @Override
  public Attributes getAttributes() {
    ClientCall<Q, R> call = delegate;
    return call == null ? Attributes.EMPTY : call.getAttributes();
  }

  @Override
  public boolean isReady() {
    ClientCall<Q, R> call = delegate;
    return call != null && call.isReady();
  }
}
