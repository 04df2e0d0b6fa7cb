package io.leasefs.common.rpc.data;

import java.nio.ByteBuffer;

/** Lends buffers for payloads. Thread-safe. */
public interface Payloads {
  /** Returns a buffer with exactly {@code length} bytes remaining. */
  ByteBuffer take(int length);

  void giveBack(ByteBuffer payload);
}
