package io.leasefs.simulator.rules;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;

/** Sees each success that a server sends to one client host, at the moment of sending. */
public interface SuccessObserver {
  /** A chunkserver answers that a frame was applied. */
  void applied(ChunkHandle chunk);

  /** A chunkserver confirms a sync. */
  void synced(ChunkHandle chunk);

  /** A master answers a change, or a retry of it. */
  void changed(Operation operation, OperationResult.Value value);
}
