package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.function.Function;

/**
 * Connects to other chunkservers. Thread-safe; never blocks. An unreachable peer is reported later,
 * as a broken stream or a failed call.
 */
public interface PeerConnector {
  /** Returns a client of the chunkserver at this address, which must have this name. */
  ChunkApi connect(ServerId peer, ServerAddress address);

  /** Returns a faster way to read that chunkserver's sealed chunks, if there is one. */
  default DirectReads directReads(ServerId peer) {
    return DirectReads.NONE;
  }

  /** Adds direct reads to a connector. */
  static PeerConnector withDirectReads(PeerConnector calls, Function<ServerId, DirectReads> reads) {
    return new PeerConnector() {
      @Override
      public ChunkApi connect(ServerId peer, ServerAddress address) {
        return calls.connect(peer, address);
      }

      @Override
      public DirectReads directReads(ServerId peer) {
        return reads.apply(peer);
      }
    };
  }
}
