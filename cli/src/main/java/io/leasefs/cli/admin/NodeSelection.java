package io.leasefs.cli.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select chunkservers by name or by rack. */
final class NodeSelection {
  @Option(
      names = "--rack",
      paramLabel = "RACK",
      description = "All nodes of this rack; may be repeated.")
  private List<String> racks = new ArrayList<>();

  @Parameters(paramLabel = "NODE", arity = "0..*", description = "Names of the nodes.")
  private List<String> names = new ArrayList<>();

  /** The selected nodes, sorted. The master rejects unknown names. */
  List<ServerId> resolve(BaseCommand command) {
    if (names.isEmpty() && racks.isEmpty()) {
      throw invalid("no node is given", "name a NODE, or use --rack RACK");
    }
    Set<ServerId> selected = new TreeSet<>();
    names.forEach(name -> selected.add(new ServerId(name)));
    for (String rack : racks) {
      List<ServerId> found =
          command.await(command.client().admin().nodes()).stream()
              .filter(node -> node.rack().equals(rack))
              .map(NodeStatus::server)
              .toList();
      if (found.isEmpty()) {
        throw new LeaseFsException(
            ErrorCode.NOT_FOUND, "no rack named '" + rack + "'", "see them with 'leasefs node ls'");
      }
      selected.addAll(found);
    }
    return List.copyOf(selected);
  }
}
