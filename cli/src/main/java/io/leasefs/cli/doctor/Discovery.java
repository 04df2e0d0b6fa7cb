package io.leasefs.cli.doctor;

import static io.leasefs.common.rpc.DiagnosticsClient.await;

import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiagnosticsApi.Link;
import io.leasefs.common.api.DiagnosticsApi.LinkState;
import io.leasefs.common.api.DiagnosticsApi.Target;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.RemoteMaster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;

/** Learns the servers of a cluster from whichever masters answer. */
final class Discovery {
  private static final int PARALLEL = 16;

  /**
   * What one address answered.
   *
   * @param nodes known only to the leader
   * @param registered empty if the master has not answered
   */
  private record Contact(
      Link link,
      List<MasterStatus> group,
      Optional<List<NodeStatus>> nodes,
      Optional<List<Target>> registered) {}

  private final DiagnosticsClient client;
  private final Map<ServerAddress, Contact> contacts = new LinkedHashMap<>();
  private final Map<ServerAddress, String> names = new LinkedHashMap<>();

  /** Asks the configured masters, and then those that they name. */
  Discovery(DiagnosticsClient client, List<ServerAddress> configured) {
    this.client = client;
    askAll(configured);
    if (!isAnswered()) {
      // On a busy machine, loading the network and TLS classes can outlast the first calls.
      contacts.clear();
      askAll(configured);
    }
    // A master that is cut off from another may not know its address, which a third one does.
    for (int round = 0; round < 2; round++) {
      askAll(List.copyOf(names.keySet()));
    }
  }

  private void askAll(List<ServerAddress> addresses) {
    List<Contact> answers =
        addresses.stream()
            .distinct()
            .filter(address -> !contacts.containsKey(address))
            .gather(Gatherers.mapConcurrent(PARALLEL, this::ask))
            .toList();
    for (Contact contact : answers) {
      contacts.put(contact.link.target().address(), contact);
      for (MasterStatus master : contact.group) {
        master.address().ifPresent(address -> names.put(address, master.id().name()));
      }
    }
  }

  private Contact ask(ServerAddress address) {
    Target target = Target.masterAt(address);
    Link link = client.probe(target);
    if (link.state().carriesCalls()) {
      RemoteMaster master = client.master(address);
      var group = master.masters().list();
      var nodes = master.nodes();
      var registered = client.diagnostics(target).listRegistered();
      Contact contact =
          new Contact(
              link, ifAnswered(group).orElse(List.of()), ifAnswered(nodes), ifAnswered(registered));
      if (!contact.group.isEmpty() || contact.nodes.isPresent()) {
        return contact;
      }
      link = new Link(target, LinkState.UNREACHABLE, address + " does not answer as a master");
    }
    return new Contact(link, List.of(), Optional.empty(), Optional.empty());
  }

  private static <T> Optional<T> ifAnswered(CompletableFuture<T> call) {
    return await(call.thenApply(Optional::of).exceptionally(_ -> Optional.empty()));
  }

  /** This client's links to the masters, without working aliases of their addresses. */
  List<Link> masters() {
    List<Link> links = new ArrayList<>();
    contacts.forEach((address, contact) -> {
      if (names.containsKey(address) || contact.group.isEmpty()) {
        links.add(
            new Link(
                new Target(name(address), true, address),
                contact.link.state(),
                contact.link.detail()));
      }
    });
    return links;
  }

  /** The group as each master sees it. */
  Map<String, List<MasterStatus>> views() {
    Map<String, List<MasterStatus>> views = new TreeMap<>();
    contacts.forEach((address, contact) -> {
      if (names.containsKey(address)) {
        views.put(name(address), contact.group);
      }
    });
    return views;
  }

  private String name(ServerAddress address) {
    return names.getOrDefault(address, address.toString());
  }

  boolean isAnswered() {
    return contacts.values().stream().anyMatch(contact -> contact.link.state().carriesCalls());
  }

  /** Empty unless a leader has answered. */
  Optional<List<NodeStatus>> nodes() {
    return contacts.values().stream().flatMap(contact -> contact.nodes.stream()).findFirst();
  }

  /** Empty if no master could list them. */
  Optional<List<Target>> chunkservers() {
    return nodes()
        .map(nodes ->
            nodes.stream().map(node -> Target.chunkserver(node.server(), node.address())).toList())
        .or(() -> bestInformed().flatMap(Contact::registered).filter(all -> !all.isEmpty()));
  }

  /** The master through which the links between servers are checked. */
  Optional<Target> relay() {
    return bestInformed()
        .map(contact -> contact.link.target().address())
        .map(address -> new Target(name(address), true, address));
  }

  private Optional<Contact> bestInformed() {
    return contacts.values().stream()
        .filter(contact -> contact.registered.isPresent())
        .max(
            Comparator.comparing((Contact contact) -> contact.nodes.isPresent())
                .thenComparingInt(contact -> contact.registered.orElseThrow().size()));
  }
}
