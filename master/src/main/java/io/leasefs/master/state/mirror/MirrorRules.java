package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.List;
import java.util.Optional;

/** Computes a mirrored directory's next record, as {@link MirrorStep} specifies it. */
public final class MirrorRules {
  private final MirrorEntry mirror;
  private final long ordinal;

  MirrorRules(MirrorEntry mirror, long ordinal) {
    this.mirror = mirror;
    this.ordinal = ordinal;
  }

  /** Throws FENCED unless the transition is based on the present epoch and token. */
  public static void checkCurrent(MirrorEntry mirror, Transition transition) {
    if (transition.epoch() != mirror.epoch() || transition.token() != mirror.admission().token()) {
      throw takenOver(mirror.directory());
    }
  }

  public static LeaseFsException takenOver(FilePath directory) {
    return LeaseFsException.at(
        directory.text(), ErrorCode.FENCED, "another mirror command has taken over");
  }

  public static LeaseFsException notMirrored(FilePath directory) {
    return LeaseFsException.at(directory.text(), ErrorCode.NOT_FOUND, "is not mirrored");
  }

  /** Throws FENCED unless the directory has one of these roles. */
  public static void requireRole(MirrorEntry mirror, Role... allowed) {
    if (!List.of(allowed).contains(mirror.role())) {
      String is =
          switch (mirror.role()) {
            case SOURCE -> "is the source of its mirror";
            case FROZEN -> "is frozen for a switch";
            case STANDBY -> "is the standby of its mirror";
            case PROMOTING -> "is being promoted";
          };
      throw LeaseFsException.at(mirror.directory().text(), ErrorCode.FENCED, is);
    }
  }

  /** The rule that admits a step. */
  static RuleChange ruleOf(MirrorStep step) {
    return switch (step) {
      case MirrorStep.SetGaps _ -> RuleChange.MIRROR_GAPS;
      case MirrorStep.Restrict it when it.leaseNanos() == 0 -> RuleChange.SITE_LEASE_WITHDRAWAL;
      default -> RuleChange.MIRRORS;
    };
  }

  /** Notes that a standby may have ACLs from now on, or refuses a mirror that would ignore them. */
  static MirrorEntry guardAcls(MirrorEntry mirror, MirrorStep step) {
    if (step instanceof MirrorStep.Demote) {
      return mirror.withAdmission(mirror.admission().needingAcls());
    }
    if (!(step instanceof MirrorStep.Save save) || save.progress().value().isEmpty()) {
      return mirror;
    }
    if (save.knowsAcls()) {
      return mirror.withAdmission(mirror.admission().needingAcls());
    }
    if (mirror.admission().needsAcls()) {
      throw LeaseFsException.at(
          mirror.directory().text(),
          ErrorCode.INVALID_ARGUMENT,
          "may have ACLs, which this mirror process would leave outdated; use release 0.7 or later");
    }
    return mirror;
  }

  /** Clients repeat a request that fails with this. */
  static LeaseFsException draining(MirrorEntry mirror) {
    return LeaseFsException.at(
        mirror.directory().text(),
        ErrorCode.TIMED_OUT,
        ErrorReason.WAITING_FOR_CHUNK,
        "waits until the chunks of its former writers are sealed");
  }

  MirrorEntry after(MirrorStep step, Operation.ClientCall call) {
    if (mirror.restored() && !isAllowedAfterRestore(step)) {
      throw ErrorReason.MIRROR_RESTORED.at(mirror.directory().text());
    }
    return switch (step) {
      case MirrorStep.Admit admit -> admit(Admission.first(call, admit.settings(), ordinal));
      case MirrorStep.Save save -> mirror.withProgress(mirror.lastRound(), save.progress());
      case MirrorStep.SetGaps gaps -> mirror.withGaps(gaps.paths());
      case MirrorStep.Restrict restrict -> restrict(restrict);
      case MirrorStep.Complete complete -> complete(complete);
      case MirrorStep.Grant grant -> grant(grant);
      case MirrorStep.Freeze _ -> freeze();
      case MirrorStep.Thaw _ -> thaw();
      case MirrorStep.Demote demote -> demote(demote);
      case MirrorStep.TakeOver takeOver -> takeOver(takeOver);
      case MirrorStep.BeginPromotion begin -> beginPromotion(begin);
      case MirrorStep.Promote promote -> promote(promote);
      case MirrorStep.Pair _, MirrorStep.End _ ->
          throw new IllegalArgumentException("not a change of a record: " + step);
    };
  }

  /** Does nothing if the lease has been renewed since the leader found it expired. */
  MirrorEntry afterExpiry(long lease) {
    return !mirror.role().receives()
            && mirror.lease().isInForce()
            && mirror.lease().ordinal() == lease
        ? expire()
        : mirror;
  }

  /** The lost entries may have started a lease, or made a source the standby. */
  MirrorEntry afterRestore() {
    boolean leased = mirror.lease().isInForce() || mirror.wantsLease();
    return (leased && !mirror.role().receives() ? expire() : mirror).asRestored();
  }

  private boolean isAllowedAfterRestore(MirrorStep step) {
    return step instanceof MirrorStep.Admit
        || step.equals(new MirrorStep.BeginPromotion(true))
        || mirror.role() == Role.PROMOTING;
  }

  private MirrorEntry expire() {
    return source(mirror.withLease(mirror.lease().asExpired()));
  }

  private MirrorEntry admit(Admission next) {
    MirrorEntry admitted = mirror.withAdmission(mirror.admission().replacedBy(next, mirror.role()));
    return mirror.role().receives() ? stopped(admitted) : admitted;
  }

  private MirrorEntry restrict(MirrorStep.Restrict step) {
    requireRole(mirror, Role.SOURCE, Role.FROZEN);
    return step.leaseNanos() == 0
        ? withdrawLease()
        : mirror.withLease(mirror.lease().restricted(step.leaseNanos(), step.tickets(), ordinal));
  }

  /** After a round, the standby may have promised to wait, so only a grant ends the lease. */
  private MirrorEntry withdrawLease() {
    if (mirror.wantsLease() || mirror.lastRound().isPresent()) {
      throw refusal("its site lease cannot be withdrawn after a round, or against its settings");
    }
    return source(mirror.withLease(SiteLease.NONE));
  }

  private MirrorEntry complete(MirrorStep.Complete step) {
    requireRole(mirror, Role.STANDBY);
    return withRound(step.round(), step.progress())
        .withLease(SiteLease.NONE.granted(step.leaseNanos(), List.of(), 0, ordinal));
  }

  private MirrorEntry grant(MirrorStep.Grant step) {
    requireRole(mirror, Role.SOURCE, Role.FROZEN);
    if (step.leaseNanos() == 0 && mirror.lease().isInForce() && mirror.wantsLease()) {
      // It may be a delayed request from before the lease began.
      throw refusal("its site lease cannot end while its settings ask for one");
    }
    SiteLease lease =
        mirror.lease().granted(step.leaseNanos(), step.tickets(), step.lateNanos(), ordinal);
    return source(withRound(step.round(), step.progress()).withLease(lease));
  }

  private MirrorEntry freeze() {
    requireRole(mirror, Role.SOURCE, Role.FROZEN);
    return source(mirror.withRole(Role.FROZEN, mirror.epoch()));
  }

  private MirrorEntry thaw() {
    requireRole(mirror, Role.FROZEN);
    return source(mirror.withRole(Role.SOURCE, mirror.epoch()));
  }

  private MirrorEntry demote(MirrorStep.Demote step) {
    requireRole(mirror, Role.SOURCE, Role.FROZEN, Role.STANDBY);
    if (step.epoch() <= mirror.epoch()) {
      throw refusal("epoch " + step.epoch() + " is not above its epoch " + mirror.epoch());
    }
    return stopped(
        mirror
            .withRole(Role.STANDBY, step.epoch())
            .withProgress(step.round(), step.progress())
            .withLease(SiteLease.NONE));
  }

  private MirrorEntry takeOver(MirrorStep.TakeOver step) {
    requireRole(mirror, Role.STANDBY);
    return becomeSource(requireRound(), step.progress());
  }

  private MirrorEntry beginPromotion(MirrorStep.BeginPromotion step) {
    requireRole(mirror, Role.STANDBY, Role.PROMOTING);
    var _ = requireRound();
    if (mirror.role() == Role.STANDBY
        && mirror.wantsLease()
        && !mirror.lease().isInForce()
        && !step.force()) {
      throw refusal("the site lease is not in force yet, so the other side may be writable");
    }
    return mirror.withRole(Role.PROMOTING, mirror.epoch());
  }

  /** The leader has waited for the lease, which cannot change in this role. */
  private MirrorEntry promote(MirrorStep.Promote step) {
    requireRole(mirror, Role.PROMOTING);
    return becomeSource(step.round(), step.progress());
  }

  private MirrorEntry becomeSource(Round round, Progress progress) {
    if (mirror.isDraining()) {
      throw draining(mirror);
    }
    return mirror
        .withRole(Role.SOURCE, mirror.epoch() + 1)
        .withProgress(Optional.of(round), progress)
        .withLease(SiteLease.NONE);
  }

  private MirrorEntry withRound(Round round, Progress progress) {
    if (mirror.lastRound().filter(last -> last.number() > round.number()).isPresent()) {
      throw refusal("round " + round.number() + " is older than its last round");
    }
    return mirror.withProgress(Optional.of(round), progress);
  }

  /** Stops or resumes a source's writers, as its role and lease require. */
  private MirrorEntry source(MirrorEntry next) {
    return next.role() == Role.FROZEN || next.lease().expired()
        ? stopped(next)
        : next.withStoppedAt(0);
  }

  private MirrorEntry stopped(MirrorEntry next) {
    return next.isStopped() ? next : next.withStoppedAt(ordinal);
  }

  private Round requireRound() {
    return mirror.lastRound().orElseThrow(() -> refusal("its mirror has not completed a round"));
  }

  private LeaseFsException refusal(String why) {
    return LeaseFsException.at(mirror.directory().text(), ErrorCode.INVALID_ARGUMENT, why);
  }
}
