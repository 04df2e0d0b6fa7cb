package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.proto.v1.MirrorStepProto;
import io.leasefs.proto.v1.MirrorStepProto.Kind;
import java.util.List;
import java.util.Optional;

/** Translates a {@link MirrorStep}, for requests and for the log. */
public final class MirrorStepCodec {
  private MirrorStepCodec() {}

  public static MirrorStepProto toProto(MirrorStep step) {
    MirrorStepProto.Builder to = MirrorStepProto.newBuilder();
    if (step instanceof MirrorStep.Pair pair) {
      to.setKind(Kind.PAIR)
          .setPair(pair.pair())
          .setRole(MirrorCodec.ROLES.toProto(pair.role()))
          .setPeer(MirrorCodec.toProto(pair.peer()))
          .setSettings(MirrorCodec.toProto(pair.settings()));
    } else if (step instanceof MirrorStep.Admit admit) {
      to.setKind(Kind.ADMIT).setSettings(MirrorCodec.toProto(admit.settings()));
    } else if (step instanceof MirrorStep.Save save) {
      to.setKind(Kind.SAVE)
          .setProgress(MirrorCodec.toProto(save.progress()))
          .setKnowsAcls(save.knowsAcls());
    } else if (step instanceof MirrorStep.SetGaps gaps) {
      to.setKind(Kind.SET_GAPS).addAllGaps(gaps.paths());
    } else if (step instanceof MirrorStep.Restrict restrict) {
      to.setKind(Kind.RESTRICT).setLeaseNanos(restrict.leaseNanos());
      restrict.tickets().forEach(ticket -> to.addTickets(MirrorCodec.toProto(ticket)));
    } else if (step instanceof MirrorStep.Complete complete) {
      to.setKind(Kind.COMPLETE)
          .setRound(MirrorCodec.toProto(complete.round()))
          .setProgress(MirrorCodec.toProto(complete.progress()))
          .setLeaseNanos(complete.leaseNanos());
    } else if (step instanceof MirrorStep.Grant grant) {
      to.setKind(Kind.GRANT)
          .setRound(MirrorCodec.toProto(grant.round()))
          .setProgress(MirrorCodec.toProto(grant.progress()))
          .setLeaseNanos(grant.leaseNanos())
          .setLateNanos(grant.lateNanos());
      grant.tickets().forEach(ticket -> to.addTickets(MirrorCodec.toProto(ticket)));
    } else if (step instanceof MirrorStep.Freeze) {
      to.setKind(Kind.FREEZE);
    } else if (step instanceof MirrorStep.Thaw) {
      to.setKind(Kind.THAW);
    } else if (step instanceof MirrorStep.Demote demote) {
      to.setKind(Kind.DEMOTE)
          .setEpoch(demote.epoch())
          .setProgress(MirrorCodec.toProto(demote.progress()));
      demote.round().ifPresent(round -> to.setRound(MirrorCodec.toProto(round)));
    } else if (step instanceof MirrorStep.TakeOver takeOver) {
      to.setKind(Kind.TAKE_OVER).setProgress(MirrorCodec.toProto(takeOver.progress()));
    } else if (step instanceof MirrorStep.BeginPromotion begin) {
      to.setKind(Kind.BEGIN_PROMOTION).setForce(begin.force());
    } else if (step instanceof MirrorStep.Promote promote) {
      to.setKind(Kind.PROMOTE)
          .setRound(MirrorCodec.toProto(promote.round()))
          .setProgress(MirrorCodec.toProto(promote.progress()));
    } else if (step instanceof MirrorStep.End) {
      to.setKind(Kind.END);
    } else {
      throw new IllegalArgumentException("unknown step: " + step);
    }
    return to.build();
  }

  public static MirrorStep toModel(MirrorStepProto from) {
    Settings settings = MirrorCodec.toModel(from.getSettings());
    Round round = MirrorCodec.toModel(from.getRound());
    Progress progress = MirrorCodec.toModel(from.getProgress());
    List<Ticket> tickets = from.getTicketsList().stream().map(MirrorCodec::toModel).toList();
    return switch (from.getKind()) {
      case PAIR ->
          new MirrorStep.Pair(
              from.getPair(),
              MirrorCodec.ROLES.toModel(from.getRole()),
              MirrorCodec.toModel(from.getPeer()),
              settings);
      case ADMIT -> new MirrorStep.Admit(settings);
      case SAVE -> new MirrorStep.Save(progress, from.getKnowsAcls());
      case SET_GAPS -> new MirrorStep.SetGaps(from.getGapsList());
      case RESTRICT -> new MirrorStep.Restrict(from.getLeaseNanos(), tickets);
      case COMPLETE -> new MirrorStep.Complete(round, progress, from.getLeaseNanos());
      case GRANT ->
          new MirrorStep.Grant(round, progress, from.getLeaseNanos(), tickets, from.getLateNanos());
      case FREEZE -> new MirrorStep.Freeze();
      case THAW -> new MirrorStep.Thaw();
      case DEMOTE ->
          new MirrorStep.Demote(
              from.getEpoch(), from.hasRound() ? Optional.of(round) : Optional.empty(), progress);
      case TAKE_OVER -> new MirrorStep.TakeOver(progress);
      case BEGIN_PROMOTION -> new MirrorStep.BeginPromotion(from.getForce());
      case PROMOTE -> new MirrorStep.Promote(round, progress);
      case END -> new MirrorStep.End();
      case UNSPECIFIED, UNRECOGNIZED ->
          throw LeaseFsException.invalid("unknown or missing step of a mirror in a message");
    };
  }
}
