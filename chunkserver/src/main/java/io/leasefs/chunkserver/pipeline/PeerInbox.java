package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;

/** Receives the messages of peers. Called on any thread; must not block. */
public interface PeerInbox {
  /** Receives a message, in stream order. */
  void message(ServerId from, PeerMessage message);

  /** Reports that a stream to this peer broke or cannot be opened. Messages may be lost. */
  void broken(ServerId peer, String why);

  /** The number of replicas that {@link #broken} has to tell. */
  default int replicas() {
    return 0;
  }

  /** A message about this chunk was dropped, because the peer cannot be reached. */
  void undeliverable(ServerId peer, ChunkHandle chunk);
}
