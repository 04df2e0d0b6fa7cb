package io.leasefs.cli.clients;

import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_REPORTED_OPEN;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.HumanValues;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.Clients;
import io.leasefs.common.text.Printable;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.HoldingProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs client get}. */
@Command(
    name = "get",
    description = "Show what one client holds, what it does, and what its calls wait for.",
    footer =
        """
        Examples:
          leasefs client get 3fa9
          leasefs client get 3fa9 --json
        """)
final class ClientGetCommand extends BaseCommand {
  @Parameters(paramLabel = "ID", description = ClientIds.HELP)
  private String id = "";

  @Override
  protected int run() {
    GetClientResponse details = await(client().admin().getClient(ClientIds.resolve(this, id)));
    Map<String, Object> json = ClientText.json(details.getStatus());
    json.put("holdings", details.getHoldingsList().stream().map(ClientGetCommand::json).toList());
    List<String> sections = new ArrayList<>();
    sections.add(observed(details.getStatus()));
    sections.add(reported(details.getStatus()));
    sections.addAll(holdings(details));
    Optional<ActivitySection> activity = ActivitySection.of(this, details.getStatus());
    activity.ifPresent(found -> json.put("activity", found.json()));
    sections.add(
        activity
            .map(found -> section("Its activity:", found.text()))
            .orElse("The master knows of no activity in the last minute."));
    return done(json, String.join("\n\n", sections));
  }

  private static Map<String, Object> json(HoldingProto holding) {
    return Json.object("kind", ClientText.word(holding.getKind()), "name", holding.getName());
  }

  private static String observed(ClientStatusProto status) {
    return HumanValues.lines(
        Json.object(
            "id", Clients.key(status),
            "state", ClientText.word(status.getState()),
            "last contactMillis", status.getSilentMillis(),
            "identity",
                status.getIdentity().isEmpty()
                    ? "none (no certificate)"
                    : status.getIdentity() + " (proved by its certificate)",
            "address",
                status.getAddress().isEmpty()
                    ? "unknown"
                    : status.getAddress() + " (as the master sees it)",
            "open files", status.getOpenFiles(),
            "locks", status.getLocks(),
            "delegations", status.getDelegations(),
            "cache leases", status.getCacheLeases()));
  }

  private static String reported(ClientStatusProto status) {
    Map<String, Object> said = ClientText.reported(status);
    Optional.ofNullable(said.remove("sessionName")).ifPresent(name -> said.put("name", name));
    return said.isEmpty()
        ? "It has not described itself to this leader."
        : section("It says about itself (not verified):", HumanValues.lines(said));
  }

  private static List<String> holdings(GetClientResponse details) {
    List<String> granted = new ArrayList<>();
    List<String> open = new ArrayList<>();
    for (HoldingProto one : details.getHoldingsList()) {
      String name = Printable.of(one.getName());
      if (one.getKind() == HOLDING_KIND_REPORTED_OPEN) {
        open.add(name);
      } else {
        granted.add("%-16s  %s".formatted(ClientText.word(one.getKind()), name));
      }
    }
    int held = details.getStatus().getHeldFiles();
    return Stream.concat(
            list("It holds:", granted, Clients.holdingCount(details.getStatus()) - held),
            list("It says that it has these files open (not verified):", open, held))
        .toList();
  }

  private static Stream<String> list(String title, List<String> lines, int total) {
    String rest = total > lines.size() ? "\nand " + (total - lines.size()) + " more" : "";
    return lines.isEmpty()
        ? Stream.empty()
        : Stream.of(section(title, String.join("\n", lines) + rest));
  }

  private static String section(String title, String body) {
    return title + "\n" + body.replaceAll("(?m)^(?=.)", "  ");
  }
}
