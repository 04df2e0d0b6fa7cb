package io.leasefs.simulator.rules;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.simulator.rules.ReplyRules.Request;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * I32: once its eviction has finished, nothing that a client has sent takes effect. This examines
 * the log and the mutations that primaries forward, so it also notices a write that nobody reads.
 */
public final class EvictionRules implements Checks.LogObserver {
  public static final String NAME = "I32";

  private record Write(ChunkHandle chunk, long version, long serial) {}

  private static final class Watched {
    final Set<Request> requests = new HashSet<>();
    final Set<Write> writes = new LinkedHashSet<>();
    boolean evicted;
  }

  private final EventLoop loop;
  private final ClusterView cluster;
  private final Map<ClientKey, Watched> clients = new HashMap<>();
  private final Map<SessionId, Watched> sessions = new HashMap<>();

  EvictionRules(EventLoop loop, ClusterView cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  /** Call it before the client's first request. */
  public void watch(ClientKey client) {
    clients.put(client, new Watched());
  }

  /** A restore from a backup forgets the later evictions. */
  void logReplaced() {
    clients.clear();
    sessions.clear();
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (clients.isEmpty()) {
      return;
    }
    if (operation instanceof Operation.FinishEviction(ClientKey key) && result.isApplied()) {
      Optional.ofNullable(clients.get(key)).ifPresent(client -> finished(key, client, view));
    }
    Operation.ClientCall call = ReplyRules.callOf(operation);
    Watched client = call == null ? null : clients.get(ClientKey.of(call.id().client()));
    if (call == null || client == null) {
      return;
    }
    ClientId id = call.id().client();
    view.client(id).flatMap(ClientEntry::session).ifPresent(one -> sessions.put(one, client));
    if (result.isApplied() && client.requests.add(new Request(call.id())) && client.evicted) {
      loop.violated(NAME, operation + " is applied after its client's eviction");
    }
  }

  private void finished(ClientKey key, Watched client, StateView view) {
    loop.evaluated(NAME);
    client.evicted = true;
    for (Write write : client.writes) {
      Heartbeat.ReplicaReport primary =
          stillOpen(write, view)
              .flatMap(chunk -> chunk.active().primary())
              .map(server -> cluster.reportOf(server, write.chunk))
              .orElse(null);
      if (primary != null
          && primary.accepted() == write.version
          && primary.committedSerial() < write.serial
          && primary.lastSerial() >= write.serial) {
        loop.violated(NAME, write + " of client " + key + " may still commit after its eviction");
      }
    }
  }

  void sends(ServerId from, PeerMessage message) {
    if (!(message instanceof PeerMessage.Forward forward)) {
      return;
    }
    Mutation mutation = forward.mutation();
    Watched client = sessions.get(mutation.session());
    if (client == null || mutation.kind() == MutationKind.ABORT) {
      return;
    }
    Write write = new Write(forward.chunk(), mutation.version(), mutation.serial());
    if (client.writes.add(write)
        && client.evicted
        && cluster.read(view -> stillOpen(write, view)).isPresent()) {
      loop.violated(NAME, from + " accepts " + write + " after its client's eviction");
    }
  }

  /** The chunk, unless a seal or a later version keeps the write from committing. */
  private static Optional<ChunkEntry> stillOpen(Write write, StateView view) {
    return view.chunk(write.chunk)
        .filter(chunk -> !chunk.isSealed() && chunk.active().version() <= write.version);
  }
}
