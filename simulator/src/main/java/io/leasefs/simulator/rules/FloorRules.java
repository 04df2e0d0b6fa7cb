package io.leasefs.simulator.rules;

import io.leasefs.client.edge.Network;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.Frame;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.Map;

/** Checks that a client never sends a sequence whose result it has let the replicas forget. */
public final class FloorRules {
  private record Writer(FileId file, SessionId session) {}

  private final EventLoop loop;
  private final Map<Writer, Long> floors = new HashMap<>();

  public FloorRules(EventLoop loop) {
    this.loop = loop;
  }

  /** Returns a network that checks the frames that are sent through it. */
  public Network watch(Network network) {
    return Calls.watch(
        Network.class, network, "chunkServer", (_, server) -> watch((ChunkApi) server));
  }

  private ChunkApi watch(ChunkApi server) {
    return Calls.watch(
        ChunkApi.class, server, "mutate", (_, stream) -> watch((FrameStream) stream));
  }

  private FrameStream watch(FrameStream stream) {
    return Calls.watch(
        FrameStream.class,
        stream,
        "send",
        (arguments, result) -> {
          sent((Frame) arguments[0]);
          return result;
        });
  }

  private void sent(Frame frame) {
    long floor = floors.merge(new Writer(frame.file(), frame.session()), frame.floor(), Math::max);
    if (frame.sequence() < floor) {
      loop.violated(
          "I9",
          "sequence "
              + frame.sequence()
              + " of chunk "
              + frame.chunk()
              + " is sent after floor "
              + floor);
    }
  }
}
