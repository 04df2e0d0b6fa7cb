package io.leasefs.common.rpc.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.ListClientsResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProtoEnumsTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 99})
  void anUnspecifiedOrUnknownConstantInAListIsRefused(int state) {
    ListClientsResponse page =
        ListClientsResponse.newBuilder()
            .addClients(ClientStatusProto.newBuilder().setStateValue(state))
            .build();
    assertThatThrownBy(() -> ProtoEnums.requireKnown(page))
        .hasMessageContaining("unknown or missing ClientStateProto");
  }

  @Test
  void anOptionalConstantMayBeAbsent() {
    EvictClientRequest request = EvictClientRequest.getDefaultInstance();
    assertThat(ProtoEnums.requireKnown(request)).isSameAs(request);
  }
}
