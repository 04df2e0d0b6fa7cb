package io.leasefs.cli.doctor;

import static io.leasefs.common.rpc.DiagnosticsClient.await;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_UNREACHABLE;

import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkTargetProto;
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
      LinkResultProto link,
      List<MasterStatus> group,
      Optional<List<NodeStatus>> nodes,
      Optional<List<LinkTargetProto>> registered) {}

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
      contacts.put(Links.address(contact.link.getTarget()), contact);
      for (MasterStatus master : contact.group) {
        master.address().ifPresent(address -> names.put(address, master.id().name()));
      }
    }
  }

  private Contact ask(ServerAddress address) {
    LinkTargetProto target = Links.masterAt(address);
    LinkResultProto link = client.probe(target);
    if (Links.carriesCalls(link)) {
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
      link = Links.result(target, LINK_STATE_UNREACHABLE, address + " does not answer as a master");
    }
    return new Contact(link, List.of(), Optional.empty(), Optional.empty());
  }

  private static <T> Optional<T> ifAnswered(CompletableFuture<T> call) {
    return await(call.thenApply(Optional::of).exceptionally(_ -> Optional.empty()));
  }

  /** This client's links to the masters, without working aliases of their addresses. */
  List<LinkResultProto> masters() {
    List<LinkResultProto> links = new ArrayList<>();
    contacts.forEach((address, contact) -> {
      if (names.containsKey(address) || contact.group.isEmpty()) {
        links.add(
            Links.result(
                Links.master(name(address), address),
                contact.link.getState(),
                contact.link.getDetail()));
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
    return contacts.values().stream().anyMatch(contact -> Links.carriesCalls(contact.link));
  }

  /** Empty unless a leader has answered. */
  Optional<List<NodeStatus>> nodes() {
    return contacts.values().stream().flatMap(contact -> contact.nodes.stream()).findFirst();
  }

  /** Empty if no master could list them. */
  Optional<List<LinkTargetProto>> chunkservers() {
    return nodes()
        .map(nodes ->
            nodes.stream().map(node -> Links.chunkserver(node.server(), node.address())).toList())
        .or(() -> bestInformed().flatMap(Contact::registered).filter(all -> !all.isEmpty()));
  }

  /** The master through which the links between servers are checked. */
  Optional<LinkTargetProto> relay() {
    return bestInformed()
        .map(contact -> Links.address(contact.link.getTarget()))
        .map(address -> Links.master(name(address), address));
  }

  private Optional<Contact> bestInformed() {
    return contacts.values().stream()
        .filter(contact -> contact.registered.isPresent())
        .max(
            Comparator.comparing((Contact contact) -> contact.nodes.isPresent())
                .thenComparingInt(contact -> contact.registered.orElseThrow().size()));
  }
}
