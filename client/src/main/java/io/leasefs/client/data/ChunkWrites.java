package io.leasefs.client.data;

import io.leasefs.client.edge.Network;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.error.StreamEnd;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one frame stream per server, shared by all writers of the client. When a stream breaks, all
 * its senders are notified, and the next frame opens a new one. Thread-safe; never blocks.
 */
public final class ChunkWrites {
  private final Network network;
  private final ConcurrentHashMap<ServerAddress, Stream> streams = new ConcurrentHashMap<>();

  /** The sender of a chunk's frames. Called on network threads. */
  public interface Listener {
    void answered(NamedAnswer answer);

    /**
     * The stream to this server has ended. The outcome of its unanswered frames is unknown.
     *
     * @param reset whether the connection was reset, which suggests that the server has crashed
     */
    void broken(ServerAddress server, boolean reset);
  }

  public ChunkWrites(Network network) {
    this.network = network;
  }

  /** Sends a frame. One sender's frames reach a server in order, unless the stream breaks. */
  public void send(ServerAddress server, Frame frame, Listener listener) {
    streams.computeIfAbsent(server, Stream::new).send(frame, listener);
  }

  /** Unregisters a listener that will send no more frames of this chunk and awaits no answer. */
  public void forget(ChunkHandle chunk, Listener listener) {
    for (Stream stream : streams.values()) {
      stream.listeners.remove(chunk, listener);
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
    private @Nullable FrameStream stream;
    private boolean ended;

    Stream(ServerAddress server) {
      this.server = server;
    }

    void send(Frame frame, Listener listener) {
      mailbox.execute(
          () -> {
            if (ended) {
              ChunkWrites.this.send(server, frame, listener);
              return;
            }
            listeners.put(frame.chunk(), listener);
            if (stream == null) {
              stream = network.chunkServer(server).mutate(this::answered, this::broken);
            }
            stream.send(frame);
          });
    }

    private void answered(NamedAnswer answer) {
      Listener listener = listeners.get(answer.chunk());
      if (listener != null) {
        listener.answered(answer);
      }
    }

    private void broken(String reason) {
      mailbox.execute(() -> end(StreamEnd.decode(reason) == StreamEnd.RESET));
    }

    void close() {
      mailbox.execute(
          () -> {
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
