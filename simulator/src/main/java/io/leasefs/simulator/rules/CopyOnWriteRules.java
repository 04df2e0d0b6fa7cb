package io.leasefs.simulator.rules;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * I17: a file gives up a shared chunk only for a copy with enough members. Each of them has
 * reported the source's seal, and none was told to delete its replica. A new copy is intact, even
 * if it shares blocks with a corrupt source.
 */
final class CopyOnWriteRules {
  static final String NAME = "I17.copy";

  private final EventLoop loop;
  private final ClusterView cluster;
  private final DiskDamage damage;
  private final Set<ChunkHandle> ordered = new HashSet<>();
  private final Map<ReplicaName, ChunkSeal> stored = new HashMap<>();
  private final Set<ReplicaName> deleted = new HashSet<>();

  /** The servers that have ever reported a replica of each chunk. */
  private final SetMultimap<ChunkHandle, ServerId> holders = HashMultimap.create();

  CopyOnWriteRules(EventLoop loop, ClusterView cluster, DiskDamage damage) {
    this.cluster = cluster;
    this.damage = damage;
    this.loop = loop;
  }

  void answered(ServerId server, Heartbeat.Response response) {
    for (Heartbeat.Command command : response.commands()) {
      if (command instanceof Heartbeat.CopyCommand copy && copy.original().isPresent()) {
        ordered.add(copy.chunk());
      } else if (command instanceof Heartbeat.DeleteCommand delete
          && ordered.contains(delete.chunk())) {
        deleted.add(new ReplicaName(server, delete.chunk(), delete.replica()));
      }
    }
  }

  void sent(Heartbeat.Request request) {
    for (Heartbeat.ReplicaReport report : ClusterView.reportsIn(request)) {
      ChunkHandle chunk = report.spec().handle();
      holders.put(chunk, request.server());
      if (report.state() == Heartbeat.ReplicaState.SEALED && ordered.contains(chunk)) {
        ReplicaName name = new ReplicaName(request.server(), chunk, report.replica());
        if (!stored.containsKey(name)) {
          checkIntact(name);
        }
        report.seal().ifPresent(seal -> stored.put(name, seal));
      }
    }
  }

  /** A fault that hit the source before the copy was begun does not excuse the copy. */
  private void checkIntact(ReplicaName name) {
    if (damage.isHit(name.server(), name.chunk())) {
      return;
    }
    BitSet corrupt = VerificationRules.corruptBlocks(cluster, name);
    if (!corrupt.isEmpty()) {
      loop.violated(NAME, name + " is a new copy on write with the corrupt blocks " + corrupt);
    }
  }

  void replaced(Operation.ReplaceChunk operation, StateView view) {
    loop.evaluated(NAME);
    ordered.remove(operation.copy());
    ChunkEntry copy = view.chunk(operation.copy()).orElseThrow();
    int wanted = view.file(operation.file()).orElseThrow().replication();
    if (copy.active().members().size() < Math.min(2, wanted)) {
      loop.violated(NAME, "a copy on write has too few members: " + copy);
    }
    if (view.activeReservation(operation.copy()).isPresent()) {
      loop.violated(NAME, "a copy on write is still reserved: " + copy);
    }
    for (ServerId server : mustCount(operation, view)) {
      if (copy.active().memberAt(server).isEmpty()) {
        loop.violated(NAME, server + " has stored a copy on write, and is left out of " + copy);
      }
    }
    for (Member member : copy.active().members()) {
      ReplicaName name = ReplicaName.of(member, copy.handle());
      if (!operation.seal().equals(stored.remove(name))) {
        loop.violated(NAME, name + " is a member of a copy on write that it has not stored");
      }
      if (deleted.contains(name)) {
        loop.violated(NAME, name + " is a member of a copy on write, and is being deleted");
      }
    }
  }

  /** A writer that is refused waits for a whole new copy. */
  void rejected(Operation.ReplaceChunk operation, OperationResult.Rejected result, StateView view) {
    if (result.message().endsWith(Operation.ReplaceChunk.TOO_FEW_REPLICAS)
        && mustCount(operation, view).size() >= 2) {
      loop.violated(NAME, operation + " is rejected, although enough servers have stored the copy");
    }
  }

  /** A server that has given up the source during the copy, or is drained, may be left out. */
  private List<ServerId> mustCount(Operation.ReplaceChunk operation, StateView view) {
    return operation.servers().stream()
        .filter(server ->
            view.chunk(operation.source())
                    .flatMap(source -> source.active().memberAt(server))
                    .isPresent()
                || (!holders.containsEntry(operation.source(), server)
                    && view.server(server).filter(one -> !one.draining()).isPresent()))
        .toList();
  }
}
