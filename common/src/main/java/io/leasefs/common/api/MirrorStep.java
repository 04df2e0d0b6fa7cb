package io.leasefs.common.api;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.Ticket;
import java.util.List;
import java.util.Optional;

/**
 * A change to the logged state of one side of a mirror. It leaves alone what it does not mention. A
 * mirror is first admitted on both sides. It then takes steps in these orders, each after the
 * previous one has succeeded:
 *
 * <pre>
 * round    source: tickets, Save, snapshot    standby: Save, copy, snapshot
 *          source: Restrict (with a lease)    standby: Complete    source: Grant
 * switch   source: Freeze    a round    source: Demote    standby: TakeOver    a round back
 * promote  standby: Admit, BeginPromotion, roll back, Promote
 * return   old source: Demote, snapshot, roll back    a round back
 * </pre>
 */
public sealed interface MirrorStep {
  /**
   * Makes an existing directory a SOURCE or a STANDBY, at epoch 1, and admits the caller. A standby
   * drains. Fails with ALREADY_EXISTS if the directory is, contains or is inside a mirrored one.
   */
  record Pair(String pair, Role role, Peer peer, Settings settings) implements MirrorStep {}

  /**
   * Admits the calling client under a new token, in any role, and also after a restore. The former
   * mirror can take no more steps. A side that receives drains, so that it cannot write either, not
   * even after a promotion.
   *
   * <p>A source stops admitting writes one {@code lease.ttl} before its site lease ends, so it
   * refuses a maximum lag of less than three times that, here and in {@link Pair}.
   */
  record Admit(Settings settings) implements MirrorStep {}

  /**
   * Replaces the progress, in any role. A mirror saves a value before it changes a standby.
   *
   * @param knowsAcls false for a mirror of release 0.6, which would leave outdated ACLs in force.
   *     At feature level 4, it cannot save a value once a newer mirror has saved one or the
   *     directory has been demoted, because the directory may then have ACLs.
   */
  record Save(Progress progress, boolean knowsAcls) implements MirrorStep {}

  /**
   * Replaces {@link MirrorApi.State#gaps}, in any role. No other step changes them, so a mirror
   * that does not know of gaps cannot drop them. Needs feature level 4.
   */
  @Internal
  record SetGaps(List<String> paths) implements MirrorStep {
    public SetGaps {
      paths = List.copyOf(paths);
    }
  }

  /**
   * Ensures that a SOURCE or FROZEN directory has a lease of at most this length. If it has none,
   * the lease starts at the tickets. Otherwise the tickets are ignored, so this never lets a source
   * write for longer. It succeeds only once no earlier chunk lease can outlast the lease that this
   * round will grant.
   *
   * <p>The exception is a length of 0, which needs feature level 4. It withdraws the lease of a
   * directory that has no round, and so can take no {@link Grant}, provided that the settings ask
   * for none. The caller must have been admitted by the standby, and have seen no round there.
   */
  record Restrict(long leaseNanos, List<Ticket> tickets) implements MirrorStep {
    public Restrict {
      tickets = List.copyOf(tickets);
    }
  }

  /**
   * Records a round on a STANDBY, which promises not to be promoted for {@code leaseNanos} from
   * now. The snapshot must exist, and the number must not be below the last one.
   *
   * @param leaseNanos 0, or the length of a {@link Restrict} that has succeeded in this round
   */
  record Complete(Round round, Progress progress, long leaseNanos) implements MirrorStep {}

  /**
   * Records a round on a SOURCE or FROZEN directory, and lets each master write for {@code
   * leaseNanos} from the round's start. Masters without a ticket here keep their earlier one. The
   * snapshot must exist, and the number must not be below the last one.
   *
   * <p>The mirror that has completed a round may repeat this step with later tickets, until it
   * sends the next {@link Restrict}. That gives a restarted master the rest of the lease, and needs
   * neither a new round nor the standby.
   *
   * @param leaseNanos as in the round's {@link Complete}; 0 turns the lease off, provided that the
   *     settings ask for none
   * @param lateNanos 0 for tickets from before the round's snapshot. For later ones, the time on
   *     the mirror's clock from before that snapshot until after the tickets have arrived.
   */
  record Grant(
      Round round, Progress progress, long leaseNanos, List<Ticket> tickets, long lateNanos)
      implements MirrorStep {
    public Grant {
      tickets = List.copyOf(tickets);
    }
  }

  /**
   * Turns SOURCE or FROZEN into FROZEN, after recalling the delegations. A snapshot that is taken
   * afterwards has every acknowledged write.
   */
  record Freeze() implements MirrorStep {}

  /** Turns FROZEN back into SOURCE, which abandons a switch. The lease stays as it is. */
  record Thaw() implements MirrorStep {}

  /**
   * Turns any role but PROMOTING into a STANDBY without a lease, at a higher epoch, which drains.
   *
   * @param epoch for a switch, the next one; otherwise that of the promoted side
   * @param round replaces the last round; its snapshot must exist
   */
  record Demote(long epoch, Optional<Round> round, Progress progress) implements MirrorStep {}

  /**
   * Turns a STANDBY that has a round into a SOURCE without a lease, at the next epoch, without
   * waiting. The caller must have seen the other side as a STANDBY of that next epoch.
   */
  record TakeOver(Progress progress) implements MirrorStep {}

  /**
   * Turns STANDBY or PROMOTING into PROMOTING. Fails with INVALID_ARGUMENT if no round is complete.
   * In that role, no quota and no limit on snapshots or clones applies to the admitted mirror.
   *
   * @param force needed after a restore, and if the settings ask for a lease that is not in force
   *     yet, because the source may then be writable. It never shortens the wait for a lease.
   */
  record BeginPromotion(boolean force) implements MirrorStep {}

  /**
   * Turns PROMOTING into a SOURCE without a lease, at the next epoch. Fails with BUSY until {@link
   * MirrorApi.Status#remainingNanos} is 0.
   *
   * @param round replaces the last round; its snapshot must exist
   */
  record Promote(Round round, Progress progress) implements MirrorStep {}

  /**
   * Makes the directory an ordinary, writable one, in any role, and also after a restore. Its
   * snapshots stay. This frees a source whose standby is lost, and ends all guarantees but one:
   * former mirrors stay fenced. A side that drains has the caller repeat this step.
   */
  record End() implements MirrorStep {}
}
