package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.PayloadReferences;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * Keeps the payload buffers of one replica's mutations from being recycled while the replica may
 * still have to forward them. Confined to the chunk's executor.
 */
final class PayloadLedger {
  private record Row(long serial, ByteBuffer payload) {}

  private final PayloadReferences references;
  private final ArrayDeque<Row> rows = new ArrayDeque<>();

  PayloadLedger(PayloadReferences references) {
    this.references = references;
  }

  /** Retains the payload of the log's newest mutation. */
  void appended(long serial, ByteBuffer payload) {
    if (payload.hasRemaining()) {
      references.retain(payload);
      rows.addLast(new Row(serial, payload));
    }
  }

  /** Releases the payloads of all mutations below this serial. */
  void releaseBelow(long serial) {
    while (!rows.isEmpty() && rows.getFirst().serial < serial) {
      references.release(rows.removeFirst().payload);
    }
  }
}
