package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.MendCommand;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.Target;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.state.ChunkEntry;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.Outbox;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Damaged members are told who else has the chunk, so that they can fetch the blocks that have
 * rotten: it may be that each copy has bad blocks, and none of them the same. One more copy is made
 * only where that takes long. Tasks of the control loop only.
 */
final class BlockRepair {
  /** The members of a birth have one replica id together: only with the server it names a copy. */
  private record Copy(ChunkHandle chunk, Member member) {}

  /** As long as a server that is away: so many T. */
  private static final int AWAITED = 3;

  private final LeaderContext context;

  /** Since when a member is damaged, as this leader saw it. */
  private final Map<Copy, Long> since = new HashMap<>();

  BlockRepair(LeaderContext context) {
    this.context = context;
  }

  /** Orders what can be mended of this chunk; once for each call, for it may be done by then. */
  void look(ChunkEntry entry, long now) {
    for (Member member : entry.active().members()) {
      Copy copy = new Copy(entry.handle(), member);
      if (!isMendable(entry, member)) {
        since.remove(copy);
        continue;
      }
      since.putIfAbsent(copy, now);
      List<Target> sources = sources(entry, member);
      if (!sources.isEmpty()) {
        context.outbox.put(
            member.server(), Outbox.Slot.MEND, new MendCommand(entry.handle(), member, sources), 1);
      }
    }
  }

  /**
   * True where it is to be expected that a member which is damaged, but mendable, is whole soon.
   */
  boolean isAwaited(ChunkEntry entry, Member member, long now) {
    Long begun = since.get(new Copy(entry.handle(), member));
    return begun != null
        && now - begun < AWAITED * context.settings.terms().ttlNanos()
        && !sources(entry, member).isEmpty();
  }

  /** Chunks of which there is no record any more. */
  void forgetGone() {
    since.keySet().removeIf(copy -> context.read(view -> view.chunk(copy.chunk())).isEmpty());
  }

  /** It says so itself, and its disk works. */
  boolean isMendable(ChunkEntry entry, Member member) {
    Server server = context.servers.find(member.server());
    return server != null
        && !server.disksFailed()
        && !context.suspect(member.server())
        && isThere(entry, member)
        && context
            .replicas
            .find(entry.handle(), member.server())
            .filter(report -> report.state() == ReplicaState.DAMAGED && report.mendable())
            .isPresent();
  }

  /** All others that can be asked, damaged or not. */
  private List<Target> sources(ChunkEntry entry, Member damaged) {
    List<Target> sources = new ArrayList<>();
    for (Member member : entry.active().members()) {
      ServerId server = member.server();
      if (!member.equals(damaged) && !context.suspect(server) && isThere(entry, member)) {
        sources.add(new Target(member, context.address(server)));
      }
    }
    return sources;
  }

  private boolean isThere(ChunkEntry entry, Member member) {
    return !entry.isReplaced(member)
        && context
            .replicas
            .find(entry.handle(), member.server())
            .filter(report -> report.replica().equals(member.replica()))
            .isPresent();
  }
}
