package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.common.rpc.data.PayloadPool;
import java.nio.ByteBuffer;

/** Returns payloads to the process's {@link PayloadPool}, which keeps only direct buffers. */
final class PooledPayloads implements PayloadReferences.Recycler {
  @Override
  public void recycle(ByteBuffer payload) {
    PayloadPool.release(payload);
  }

  @Override
  public boolean reusesHeapBuffers() {
    return false;
  }
}
