package io.leasefs.cli.clients;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Finds clients by the first digits of their ids. */
public final class ClientIds {
  /** The description of a command's parameter. */
  public static final String HELP = "A client's id, or enough of its first digits.";

  private ClientIds() {}

  /**
   * Returns the one client whose id begins so. Clients that {@code client ls} shows only with
   * {@code --all} count only if no other matches. A whole id is returned without asking.
   */
  public static ClientKey resolve(BaseCommand command, String prefix) {
    ClientKey first = ClientKey.first(prefix);
    if (prefix.isEmpty()) {
      throw invalid("the client's id is empty", "see 'leasefs client ls'");
    }
    if (prefix.length() == ClientKey.DIGITS) {
      return first;
    }
    List<ClientKey> found = list(command, prefix, /* all= */ false).map(Clients::key).toList();
    if (found.isEmpty()) {
      found = list(command, prefix, /* all= */ true).map(Clients::key).toList();
    }
    if (found.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, "no client's id begins with " + prefix, "see 'leasefs client ls'");
    }
    if (found.size() > 1) {
      throw invalid(
          "the ids of %d clients begin with %s, such as %s and %s"
              .formatted(found.size(), prefix, found.get(0), found.get(1)),
          "give more digits");
    }
    return found.getFirst();
  }

  /** The clients of all pages; see {@link ListClientsRequest}. */
  static Stream<ClientStatusProto> list(BaseCommand command, String prefix, boolean all) {
    var query = ListClientsRequest.newBuilder().setPrefix(prefix).setAll(all);
    Function<ListClientsRequest.Builder, ListClientsResponse> ask =
        request -> command.await(command.client().admin().listClients(request.build()));
    return Stream.iterate(
            Optional.of(ask.apply(query)),
            Optional::isPresent,
            page ->
                page.filter(ListClientsResponse::hasNext)
                    .map(last -> ask.apply(query.setFrom(last.getNext()))))
        .flatMap(page -> page.orElseThrow().getClientsList().stream());
  }
}
