package io.leasefs.server.diagnostics;

import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkTargetProto;
import io.leasefs.server.security.ClientCertificates;
import io.leasefs.server.start.ServerKeys;
import io.leasefs.server.start.ServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** The diagnostics of a master, which supplies the addresses that chunkservers test. */
public final class MasterDiagnostics extends HostDiagnostics {
  private final Supplier<Map<ServerId, Endpoints>> registered;
  private final ClientCertificates clients;
  private final MastersApi group;
  private final Function<Endpoints, ServerAddress> side;

  /**
   * Creates the service of one listener.
   *
   * @param group lists the masters with their internal addresses
   * @param side chooses the addresses that the listener's clients can reach
   */
  public MasterDiagnostics(
      ServerProcess process,
      Clock clock,
      Supplier<Map<ServerId, Endpoints>> registered,
      MastersApi group,
      Function<Endpoints, ServerAddress> side) {
    super(process, clock, () -> List.of(process.config().get(ServerKeys.DATA)));
    this.registered = registered;
    this.group = group;
    this.side = side;
    this.clients = process.access().clientCertificates();
  }

  @Override
  Map<String, Long> clientExpiryMillis() {
    return clients.expiryMillis(System.currentTimeMillis());
  }

  @Override
  public CompletableFuture<List<LinkTargetProto>> listRegistered() {
    List<LinkTargetProto> all = new ArrayList<>();
    new TreeMap<>(registered.get())
        .forEach((name, endpoints) -> all.add(Links.chunkserver(name, side.apply(endpoints))));
    return CompletableFuture.completedFuture(all);
  }

  @Override
  public CompletableFuture<List<LinkResultProto>> checkLinks(ServerId from, List<ServerId> peers) {
    return connecting(
        peers.size(),
        client -> {
          Map<ServerId, Endpoints> known = registered.get();
          List<LinkTargetProto> targets = new ArrayList<>();
          peers.forEach(peer -> targets.add(find(known, peer)));
          for (MasterStatus master : DiagnosticsClient.await(group.list())) {
            master
                .address()
                .ifPresent(address -> targets.add(Links.master(master.id().name(), address)));
          }
          return DiagnosticsClient.await(client.diagnostics(find(known, from)).probeLinks(targets));
        });
  }

  private static LinkTargetProto find(Map<ServerId, Endpoints> known, ServerId name) {
    Endpoints endpoints = known.get(name);
    if (endpoints == null) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, "no chunkserver named " + name + " is registered");
    }
    return Links.chunkserver(name, endpoints.internal());
  }
}
