package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;

/**
 * Connects to other chunkservers. Thread-safe; never blocks. An unreachable peer is reported later,
 * as a broken stream or a failed call.
 */
public interface PeerConnector {
  /** Returns a client of the chunkserver at this address, which must have this name. */
  ChunkApi connect(ServerId peer, ServerAddress address);
}
