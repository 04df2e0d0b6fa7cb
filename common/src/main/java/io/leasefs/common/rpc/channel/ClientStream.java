package io.leasefs.common.rpc.channel;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.codec.Envelope;
import io.leasefs.common.rpc.codec.StatusMapper;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's end of a stream. Sending is thread-safe and never blocks. Messages, and one notice
 * that the stream has ended, arrive on network threads.
 */
public final class ClientStream<Q, R> extends ClientCall.Listener<R> {
  private static final Logger log = LoggerFactory.getLogger(ClientStream.class);

  private final ClientCall<Q, R> call;
  private final ServerAddress address;
  private final Consumer<R> messages;
  private final Consumer<String> broken;
  private final Object lock = new Object();
  private volatile Runnable readyTask = () -> {};
  private volatile boolean ended;
  private boolean closing; // guarded by lock
  private @Nullable String ownReason; // guarded by lock

  ClientStream(
      ClientCall<Q, R> call, ServerAddress address, Consumer<R> messages, Consumer<String> broken) {
    this.call = call;
    this.address = address;
    this.messages = messages;
    this.broken = broken;
  }

  void start() {
    call.start(this, new Metadata());
    call.request(1);
  }

  public void send(Q message) {
    synchronized (lock) {
      if (ended || closing) {
        return;
      }
      call.sendMessage(message);
    }
    if (message instanceof Envelope<?> envelope) {
      envelope.settle();
    }
  }

  public boolean isReady() {
    return !ended && call.isReady();
  }

  public void onReady(Runnable task) {
    readyTask = task;
  }

  /** Ends the stream after the messages already sent. */
  public void close() {
    synchronized (lock) {
      if (!ended && !closing) {
        closing = true;
        ownReason = "closed: by this side";
        call.halfClose();
      }
    }
  }

  /** Ends the stream, and discards the messages that have not left yet. */
  public void abort() {
    synchronized (lock) {
      closing = true;
      ownReason = "closed: by this side";
    }
    call.cancel("aborted", null);
  }

  @Override
  public void onMessage(R message) {
    try {
      messages.accept(message);
    } catch (RuntimeException e) {
      log.error("event=stream_callback_failed peer={}", address, e);
      synchronized (lock) {
        ownReason = "closed: this side failed on a message: " + e;
      }
      call.cancel("a callback failed", e);
      return;
    }
    call.request(1);
  }

  @Override
  public void onReady() {
    readyTask.run();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    String why;
    synchronized (lock) {
      ended = true;
      why = ownReason;
    }
    broken.accept(why != null ? why : StatusMapper.broken(status, trailers, address));
    readyTask.run();
  }
}
