package io.leasefs.client.write.frame;

import io.leasefs.client.edge.Network;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.StreamEnd;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one frame stream per server, shared by all writers of the client. When a stream breaks, all
 * its senders are notified, and the next frame opens a new one. Thread-safe; never blocks.
 */
public final class ChunkWrites {
  private final Network network;
  private final Clock clock;
  private final ConcurrentHashMap<ServerAddress, Stream> streams = new ConcurrentHashMap<>();

  /** The sender of a chunk's frames. Called on network threads. */
  public interface Listener {
    void answered(NamedAnswer answer);

    /** False once this frame's write has ended or has been sent again. Must take no lock. */
    default boolean isCurrent(Frame frame) {
      return true;
    }

    /**
     * The stream to this server has ended. The outcome of its unanswered frames is unknown.
     *
     * @param reset whether the connection was reset, which suggests that the server has crashed
     */
    void broken(ServerAddress server, boolean reset);
  }

  public ChunkWrites(Network network, Clock clock) {
    this.network = network;
    this.clock = clock;
  }

  /**
   * Sends a frame when it is its turn. A chunk's frames reach a server in order, unless the stream
   * breaks.
   */
  public void send(ServerAddress server, Frame frame, Listener listener) {
    streams.computeIfAbsent(server, Stream::new).send(frame, listener);
  }

  /** Unregisters a listener that will send no more frames of this chunk and awaits no answer. */
  public void forget(ChunkHandle chunk, Listener listener) {
    forgetIf(chunk, listener, () -> true);
  }

  /**
   * Like {@link #forget}, if the condition still holds after the frames that were sent meanwhile.
   */
  public void forgetIf(ChunkHandle chunk, Listener listener, BooleanSupplier finished) {
    for (Stream stream : streams.values()) {
      stream.forgetIf(chunk, listener, finished);
    }
  }

  /** Closes all streams and notifies their senders. */
  public void close() {
    for (Stream stream : List.copyOf(streams.values())) {
      stream.close();
    }
  }

  private final class Stream {
    private final ServerAddress server;
    private final SerialExecutor mailbox = SerialExecutor.direct();
    private final Map<ChunkHandle, Listener> listeners = new ConcurrentHashMap<>();
    private final FrameWindow window = new FrameWindow(this::isCurrent);
    private @Nullable FrameStream stream;
    private int unanswered;
    private boolean ended;

    Stream(ServerAddress server) {
      this.server = server;
    }

    void send(Frame frame, Listener listener) {
      mailbox.execute(() -> {
        if (ended) {
          ChunkWrites.this.send(server, frame, listener);
          return;
        }
        listeners.put(frame.chunk(), listener);
        if (stream == null) {
          stream = network.chunkServer(server).mutate(this::answered, this::broken);
          stream.onReady(() -> mailbox.execute(this::pump));
        }
        window.add(frame, clock.nanos());
        pump();
      });
    }

    /**
     * The first frame does not wait for a connection, because only a frame starts the failure
     * detector.
     */
    private void pump() {
      while (!ended && stream != null && (unanswered == 0 || stream.isReady())) {
        Frame next = window.take(clock.nanos());
        if (next == null) {
          return;
        }
        unanswered++;
        stream.send(next);
      }
    }

    private boolean isCurrent(Frame frame) {
      Listener listener = listeners.get(frame.chunk());
      return listener != null && listener.isCurrent(frame);
    }

    void forgetIf(ChunkHandle chunk, Listener listener, BooleanSupplier finished) {
      mailbox.execute(() -> {
        if (finished.getAsBoolean() && listeners.remove(chunk, listener)) {
          window.forget(chunk);
        }
      });
    }

    private void answered(NamedAnswer named) {
      mailbox.execute(() -> {
        unanswered = Math.max(0, unanswered - 1);
        Frame frame = window.answered(named, clock.nanos());
        // The refusal of an earlier attempt would make the sender repeat the one that is in
        // flight.
        boolean obsolete =
            frame != null
                && !isCurrent(frame)
                && (named.answer() instanceof FrameAnswer.Refused
                    || named.answer() instanceof FrameAnswer.OutOfOrder);
        Listener listener = listeners.get(named.chunk());
        if (listener != null && !obsolete) {
          listener.answered(named);
        }
        pump();
      });
    }

    private void broken(String reason) {
      mailbox.execute(() -> end(StreamEnd.decode(reason) == StreamEnd.RESET));
    }

    void close() {
      mailbox.execute(() -> {
        if (stream != null) {
          stream.close();
        }
        end(false);
      });
    }

    private void end(boolean reset) {
      if (ended) {
        return;
      }
      ended = true;
      streams.remove(server, this);
      for (Listener listener : listeners.values()) {
        listener.broken(server, reset);
      }
    }
  }
}
