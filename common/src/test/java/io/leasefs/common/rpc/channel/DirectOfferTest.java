package io.leasefs.common.rpc.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.api.Test;

class DirectOfferTest {
  @Test
  void serverThatDeniesTheRequestIsNotAskedAgainSoon() {
    assertThat(DirectOffer.pauseNanos(Status.PERMISSION_DENIED))
        .isEqualTo(DirectOffer.UNAVAILABLE_NANOS);
  }

  @Test
  void busyServerIsAskedAgainSoon() {
    assertThat(DirectOffer.pauseNanos(Status.RESOURCE_EXHAUSTED))
        .isEqualTo(DirectOffer.RETRY_NANOS);
  }
}
