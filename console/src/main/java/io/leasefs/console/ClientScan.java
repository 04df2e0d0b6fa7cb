package io.leasefs.console;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.rpc.codec.ProtoEnums;
import io.leasefs.proto.v1.ClientDescriptionProto;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.ListClientsResponse;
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
record ClientScan(Function<Optional<ClientKey>, ListClientsResponse> list, String filter) {
  static final int PAGE = 50;
  static final int MAX_REQUESTS = 100;

  /**
   * @param next where the following page begins, if there may be one
   * @param partial whether the search stopped after {@link #MAX_REQUESTS}
   */
  record Result(List<ClientStatusProto> entries, Optional<ClientKey> next, boolean partial) {}

  Result from(Optional<ClientKey> first) {
    String wanted = filter.strip().toLowerCase(Locale.ROOT);
    List<ClientStatusProto> found = new ArrayList<>();
    Optional<ClientKey> next = first;
    for (int i = 0; i < MAX_REQUESTS; i++) {
      ListClientsResponse page = list.apply(next);
      page.getClientsList().stream().filter(one -> text(one).contains(wanted)).forEach(found::add);
      if (found.size() > PAGE) {
        return new Result(
            found.subList(0, PAGE),
            Optional.of(Clients.key(found.get(PAGE))),
            /* partial= */ false);
      }
      next = page.hasNext() ? Optional.of(new ClientKey(page.getNext())) : Optional.empty();
      if (next.isEmpty()) {
        break;
      }
    }
    return new Result(found, next, next.isPresent());
  }

  private static String text(ClientStatusProto status) {
    ClientDescriptionProto said = status.getDescription();
    return String.join(
            "\n",
            Clients.key(status).toString(),
            ProtoEnums.name(status.getState()),
            status.getIdentity(),
            status.getAddress(),
            status.getSessionName(),
            said.getHost(),
            Long.toString(said.getPid()),
            said.getUser(),
            said.getRelease(),
            said.getProgram() + " " + said.getDetail())
        .toLowerCase(Locale.ROOT);
  }
}
