package io.leasefs.console;

import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_ACTIVE;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.ListClientsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ClientScanTest {
  private static final int MASTER_PAGE = 250;

  private int requests;

  @Test
  void aPageOfManyClientsTakesOneRequest() {
    ClientScan.Result page = scan(20_000, "").from(Optional.empty());

    assertThat(page.entries()).hasSize(ClientScan.PAGE);
    assertThat(page.next()).contains(new ClientKey(ClientScan.PAGE));
    assertThat(requests).isEqualTo(1);
  }

  @Test
  void thePagesHaveEveryMatchOnce() {
    List<Long> found = new ArrayList<>();
    Optional<ClientKey> next = Optional.empty();
    do {
      ClientScan.Result page = scan(20_000, "77.EXAMPLE").from(next);
      assertThat(page.partial()).isFalse();
      page.entries().forEach(status -> found.add(status.getClient()));
      next = page.next();
    } while (next.isPresent());

    assertThat(found).isEqualTo(LongStream.range(0, 200).map(i -> i * 100 + 77).boxed().toList());
  }

  @Test
  void aLongSearchStopsAndCanBeContinued() {
    ClientScan scan = scan(30_000, "host29999.");
    ClientScan.Result first = scan.from(Optional.empty());

    assertThat(requests).isEqualTo(ClientScan.MAX_REQUESTS);
    assertThat(first.partial()).isTrue();
    assertThat(first.entries()).isEmpty();
    assertThat(scan.from(first.next()).entries()).containsExactly(status(29_999));
  }

  private ClientScan scan(int clients, String filter) {
    return new ClientScan(
        from -> {
          requests++;
          long first = from.map(ClientKey::value).orElse(0L);
          long end = Math.min(clients, first + MASTER_PAGE);
          var page = ListClientsResponse.newBuilder();
          LongStream.range(first, end).forEach(key -> page.addClients(status(key)));
          return (end < clients ? page.setNext(end) : page).build();
        },
        filter);
  }

  private static ClientStatusProto status(long key) {
    var said = new ClientDescription("host" + key + ".example", 1, "ann", "mount", "", "0.7.0", 0);
    return ClientStatusProto.newBuilder()
        .setClient(key)
        .setState(CLIENT_STATE_ACTIVE)
        .setDescription(ClientsCodec.toProto(said))
        .build();
  }
}
