package io.leasefs.console;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * Filters the clients, which the master lists only by id. One page takes a bounded number of the
 * master's pages.
 *
 * @param list returns the master's page that begins at a key
 * @param filter text that a client's id, identity, address or description must contain, in any case
 */
record ClientScan(Function<Optional<ClientKey>, Clients.Page> list, String filter) {
  static final int PAGE = 50;
  static final int MAX_REQUESTS = 100;

  /**
   * @param next where the following page begins, if there may be one
   * @param partial whether the search stopped after {@link #MAX_REQUESTS}
   */
  record Result(List<Clients.Status> entries, Optional<ClientKey> next, boolean partial) {}

  Result from(Optional<ClientKey> first) {
    String wanted = filter.strip().toLowerCase(Locale.ROOT);
    List<Clients.Status> found = new ArrayList<>();
    Optional<ClientKey> next = first;
    for (int i = 0; i < MAX_REQUESTS; i++) {
      Clients.Page page = list.apply(next);
      page.clients().stream().filter(one -> text(one).contains(wanted)).forEach(found::add);
      if (found.size() > PAGE) {
        return new Result(
            found.subList(0, PAGE), Optional.of(found.get(PAGE).client()), /* partial= */ false);
      }
      next = page.next();
      if (next.isEmpty()) {
        break;
      }
    }
    return new Result(found, next, next.isPresent());
  }

  private static String text(Clients.Status status) {
    ClientDescription said = status.description();
    return String.join(
            "\n",
            status.client().toString(),
            status.state().name(),
            status.identity(),
            status.address(),
            status.sessionName(),
            said.host(),
            Long.toString(said.pid()),
            said.user(),
            said.release(),
            said.program() + " " + said.detail())
        .toLowerCase(Locale.ROOT);
  }
}
