package io.leasefs.master.state;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;

/** Keeps the members of a stripe on different servers (protocol, section 17). */
final class StripePlacement {
  private StripePlacement() {}

  /**
   * The data of a dissolving stripe is copied to any server, also to one with the last replica of a
   * parity chunk. That replica may be needed to compute a data chunk that is lost.
   */
  static boolean mayReadmit(
      ChunkTable chunks, FeatureLevel level, ChunkEntry chunk, ServerId server) {
    return !excludedServers(chunks, chunk).contains(server)
        || (RuleChange.READMISSION_ANYWHERE.appliesAt(level)
            && chunks.stripes().of(chunk.handle()).filter(Stripe::dissolving).isPresent());
  }

  static Set<ServerId> excludedServers(ChunkTable chunks, ChunkEntry chunk) {
    Stripe stripe = chunks.stripes().of(chunk.handle()).orElse(null);
    if (stripe == null || (stripe.dissolving() && chunk.hasOwner())) {
      return Set.of();
    }
    Set<ServerId> servers = new HashSet<>();
    for (ChunkHandle handle : stripe.members()) {
      if (!handle.equals(chunk.handle())) {
        ChunkEntry other = chunks.get(handle);
        other.active().members().forEach(member -> servers.add(member.server()));
        other.learners().forEach(learner -> servers.add(learner.member().server()));
      }
    }
    return Collections.unmodifiableSet(servers);
  }
}
