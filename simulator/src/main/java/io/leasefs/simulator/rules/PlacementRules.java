package io.leasefs.simulator.rules;

import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.session.ServerEntry;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** I31: nothing in a settled cluster depends on one rack if it need not. */
public final class PlacementRules {
  public static final String NAME = "I31";

  private final ClusterView cluster;

  PlacementRules(ClusterView cluster) {
    this.cluster = cluster;
  }

  /**
   * Describes a chunk or stripe that could be placed better, if all servers are in service or
   * drained.
   */
  public Optional<String> misplaced() {
    return cluster.read(view ->
        ClusterView.chunksIn(view).stream()
            .filter(entry -> entry.seal().isPresent() && isMisplaced(view, entry))
            .findFirst()
            .map(entry -> "depends on one rack: " + entry));
  }

  private static boolean isMisplaced(StateView view, ChunkEntry entry) {
    Optional<Stripe> stripe = view.stripes().of(entry.handle());
    List<String> used =
        (stripe.isPresent() ? view.stripes().members(entry.handle()) : List.of(entry))
            .stream()
                .flatMap(chunk -> chunk.active().members().stream())
                .map(member -> view.server(member.server()).orElseThrow().rack())
                .toList();
    int mayLose = stripe.map(found -> found.scheme().parity()).orElse(used.size() - 1);
    List<String> all =
        view.servers().stream().filter(one -> !one.draining()).map(ServerEntry::rack).toList();
    int places =
        all.stream()
            .distinct()
            .mapToInt(rack -> Math.min(mayLose, Collections.frequency(all, rack)))
            .sum();
    return places >= used.size()
        && used.stream().anyMatch(rack -> Collections.frequency(used, rack) > mayLose);
  }
}
