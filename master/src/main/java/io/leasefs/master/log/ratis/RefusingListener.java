package io.leasefs.master.log.ratis;

import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;

/** Passes on the messages of a call until it refuses one, and nothing from the peer after that. */
abstract class RefusingListener<Q> extends SimpleForwardingServerCallListener<Q> {
  private boolean refused;

  RefusingListener(ServerCall.Listener<Q> next) {
    super(next);
  }

  /** Returns true if the message is refused, after closing the call. */
  abstract boolean refuse(Q message);

  @Override
  public void onMessage(Q message) {
    refused = refused || refuse(message);
    if (!refused) {
      super.onMessage(message);
    }
  }

  @Override
  public void onHalfClose() {
    if (!refused) {
      super.onHalfClose();
    }
  }
}
