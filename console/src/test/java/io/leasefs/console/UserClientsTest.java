package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.edge.Network;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UserClientsTest {
  private final List<String> closed = new ArrayList<>();
  private long now;
  private final UserClients clients = new UserClients(this::connect, () -> now);

  @AfterEach
  void close() {
    clients.close();
  }

  @Test
  void onlyAClientWithoutLoansMakesRoom() {
    List<UserClients.Loan> loans =
        IntStream.range(0, UserClients.MAX_CLIENTS).mapToObj(i -> borrow("user" + i)).toList();
    assertThat(borrow("user0").client()).isSameAs(loans.get(0).client());
    loans.get(0).close();
    assertThatThrownBy(() -> borrow("late")).hasMessageContaining("serving 8 other users");
    loans.get(3).close();
    borrow("late").close();
    assertThat(closed).containsExactly("user3");
  }

  @Test
  void idleClientsAreClosed() {
    var _ = borrow("busy");
    borrow("idle").close();
    now += UserClients.IDLE_NANOS;
    borrow("recent").close();
    clients.closeIdle();
    assertThat(closed).containsExactly("idle");
  }

  private UserClients.Loan borrow(String name) {
    return clients.borrow(Optional.of(new Identity(name, Role.USER)));
  }

  private LeaseFs connect(Optional<Identity> user) {
    Network network =
        Reflection.newProxy(
            Network.class,
            (_, method, _) -> {
              if (method.getName().equals("close")) {
                closed.add(user.orElseThrow().name());
              }
              return null;
            });
    return LeaseFs.connect(LeaseFsConfig.of("127.0.0.1:9800"), network);
  }
}
