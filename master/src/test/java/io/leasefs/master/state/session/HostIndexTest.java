package io.leasefs.master.state.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HostIndexTest {
  private static final Locality CLIENT = new Locality(List.of("near"), "");

  private final SessionTable table = new SessionTable();

  private void register(String name, String host, String rack) {
    ServerAddress address = new ServerAddress(host, 9000);
    Endpoints endpoints = new Endpoints(address, address);
    table.put(
        new ServerEntry(
            new ServerId(name), endpoints, rack, 1, 1, "", List.of(), Optional.empty(), false, 0));
  }

  @Test
  void followsServersThatAreAddedMovedAndRemoved() {
    register("a", "near.example", "r1");
    assertThat(table.hosts().rackOf(CLIENT)).contains("r1");
    register("a", "near.example", "r2");
    assertThat(table.hosts().rackOf(CLIENT)).contains("r2");
    register("b", "near", "r3");
    assertThat(table.hosts().rackOf(CLIENT)).isEmpty();
    register("a", "far", "r2");
    assertThat(table.hosts().rackOf(CLIENT)).contains("r3");
    table.remove(new ServerId("b"));
    assertThat(table.hosts().rackOf(CLIENT)).isEmpty();
  }

  @Test
  void isKeptWhenAServerRegistersAgainInTheSamePlace() {
    register("a", "near", "r1");
    HostIndex before = table.hosts();

    register("a", "near", "r1");

    assertThat(table.hosts()).isSameAs(before);
  }
}
