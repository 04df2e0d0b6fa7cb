package io.leasefs.cli.clients;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.HumanValues;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.Clients;
import io.leasefs.common.text.Printable;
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
    Clients.Details details = await(client().admin().getClient(ClientIds.resolve(this, id)));
    Map<String, Object> json = ClientText.json(details.status());
    json.put("holdings", details.holdings().stream().map(ClientGetCommand::json).toList());
    List<String> sections = new ArrayList<>();
    sections.add(observed(details.status()));
    sections.add(reported(details.status()));
    sections.addAll(holdings(details));
    Optional<ActivitySection> activity = ActivitySection.of(this, details.status());
    activity.ifPresent(found -> json.put("activity", found.json()));
    sections.add(
        activity
            .map(found -> section("Its activity:", found.text()))
            .orElse("The master knows of no activity in the last minute."));
    out().answer(json, String.join("\n\n", sections));
    return ExitCode.DONE;
  }

  private static Map<String, Object> json(Clients.Holding holding) {
    return Json.object("kind", ClientText.word(holding.kind()), "name", holding.name());
  }

  private static String observed(Clients.Status status) {
    return HumanValues.lines(
        Json.object(
            "id", status.client(),
            "state", ClientText.word(status.state()),
            "last contactMillis", status.silentMillis(),
            "identity",
                status.identity().isEmpty()
                    ? "none (no certificate)"
                    : status.identity() + " (proved by its certificate)",
            "address",
                status.address().isEmpty()
                    ? "unknown"
                    : status.address() + " (as the master sees it)",
            "open files", status.openFiles(),
            "locks", status.locks(),
            "delegations", status.delegations(),
            "cache leases", status.cacheLeases()));
  }

  private static String reported(Clients.Status status) {
    Map<String, Object> said = ClientText.reported(status);
    Optional.ofNullable(said.remove("sessionName")).ifPresent(name -> said.put("name", name));
    return said.isEmpty()
        ? "It has not described itself to this leader."
        : section("It says about itself (not verified):", HumanValues.lines(said));
  }

  private static List<String> holdings(Clients.Details details) {
    List<String> granted = new ArrayList<>();
    List<String> open = new ArrayList<>();
    for (Clients.Holding one : details.holdings()) {
      String name = Printable.of(one.name());
      if (one.kind() == Clients.Kind.REPORTED_OPEN) {
        open.add(name);
      } else {
        granted.add("%-16s  %s".formatted(ClientText.word(one.kind()), name));
      }
    }
    int held = details.status().heldFiles();
    return Stream.concat(
            list("It holds:", granted, details.status().holdingCount() - held),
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
