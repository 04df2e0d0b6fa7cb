package io.leasefs.common.rpc.data;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

/** Tracks every lent buffer, and overwrites a returned one so that a late use shows. */
final class CountingPayloads implements Payloads {
  private final boolean direct;
  private final Set<ByteBuffer> lent = Collections.newSetFromMap(new IdentityHashMap<>());

  CountingPayloads(boolean direct) {
    this.direct = direct;
  }

  @Override
  public synchronized ByteBuffer take(int length) {
    if (length <= 0 || length > DataFormat.MAX_PACKET_BYTES) {
      throw new AssertionError("asked for " + length + " bytes");
    }
    ByteBuffer buffer = direct ? ByteBuffer.allocateDirect(length) : ByteBuffer.allocate(length);
    lent.add(buffer);
    return buffer;
  }

  @Override
  public synchronized void giveBack(ByteBuffer payload) {
    if (payload.capacity() > 0) {
      if (!lent.remove(payload)) {
        throw new AssertionError("returned a buffer that is not lent");
      }
      payload.clear().put(new byte[payload.capacity()]);
    }
  }

  synchronized int lent() {
    return lent.size();
  }
}
