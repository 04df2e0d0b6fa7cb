package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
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
      page.entries().forEach(status -> found.add(status.client().value()));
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
          return new Clients.Page(
              LongStream.range(first, end).mapToObj(ClientScanTest::status).toList(),
              end < clients ? Optional.of(new ClientKey(end)) : Optional.empty());
        },
        filter);
  }

  private static Clients.Status status(long key) {
    var said = new ClientDescription("host" + key + ".example", 1, "ann", "mount", "", "0.7.0", 0);
    return new Clients.Status(
        new ClientKey(key), Clients.State.ACTIVE, said, "", "", "", 0, 0, 0, 0, 0, 0);
  }
}
