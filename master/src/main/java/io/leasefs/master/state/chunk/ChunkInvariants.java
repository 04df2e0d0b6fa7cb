package io.leasefs.master.state.chunk;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Member;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.chunk.ChunkEntry.Lease;
import io.leasefs.master.state.chunk.ChunkEntry.Step;
import java.util.Optional;

/** The conditions that every logged chunk satisfies. */
final class ChunkInvariants {
  private ChunkInvariants() {}

  /** Checks the invariants of a single entry. */
  static void check(ChunkEntry chunk) {
    Configuration active = chunk.active();
    require(!active.members().isEmpty(), chunk, "has no member");
    require(active.version() <= chunk.lastVersion(), chunk, "active above last version");
    require(
        active.members().stream().map(Member::server).distinct().count() == active.members().size(),
        chunk,
        "two members at one server");
    chunk
        .pending()
        .ifPresent(pending -> {
          require(pending.version() == chunk.lastVersion(), chunk, "pending is not the last");
          require(pending.version() > active.version(), chunk, "pending below active");
          require(pending.step() == Step.BEGUN || pending.seed().isPresent(), chunk, "no seed");
          require(
              !chunk.isSealed() || pending.reason() == ReconfigurationReason.REOPEN,
              chunk,
              "sealed, but changing");
        });
    chunk
        .lease()
        .ifPresent(lease -> {
          require(lease.version() <= active.version(), chunk, "lease above active");
          require(!chunk.isSealed() || lease.revoked(), chunk, "sealed, but leased");
        });
    require(
        active.primary().isEmpty() || active.primary().equals(chunk.lease().map(Lease::server)),
        chunk,
        "primary without lease");
    require(!chunk.isSealed() || active.primary().isEmpty(), chunk, "sealed with a primary");
    for (Learner learner : chunk.learners()) {
      require(!active.members().contains(learner.member()), chunk, "learner is a member");
    }
  }

  private static void require(boolean holds, ChunkEntry chunk, String what) {
    checkState(holds, "chunk %s %s: %s", chunk.handle(), what, chunk);
  }

  /** Checks that a stripe's members exist, are in no other stripe and cannot change. */
  static void check(Stripe stripe, ChunkTable chunks) {
    for (ChunkHandle handle : stripe.members()) {
      ChunkEntry member = chunks.find(handle);
      checkState(member != null, "chunk %s is missing from %s", handle, stripe);
      require(member.isShareable() && member.sealedForEver(), member, "is coded, but not final");
      require(
          chunks.stripes().of(handle).equals(Optional.of(stripe)), member, "is in another stripe");
    }
  }
}
