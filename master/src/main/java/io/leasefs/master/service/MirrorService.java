package io.leasefs.master.service;

import com.google.common.base.Ascii;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.mirror.MirrorArguments;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.state.mirror.MirrorRules;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves the requests of {@link MirrorApi}. Thread-safe and non-blocking. */
final class MirrorService implements MirrorApi {
  private final ControlLoop loop;

  MirrorService(ControlLoop loop) {
    this.loop = loop;
  }

  @Override
  public CompletableFuture<Long> changeMirror(RequestId id, Transition transition) {
    Optional<Identity> caller = Caller.current();
    if (transition.step() instanceof MirrorStep.Save save && !save.progress().value().isEmpty()) {
      return loop.<Void>later(
              (leader, taken) -> {
                var _ =
                    leader
                        .schedules
                        .takeDueWithin(transition.directory())
                        .thenAccept(taken::complete);
              })
          .thenCompose(_ -> log(id, caller, transition));
    }
    return log(id, caller, transition);
  }

  private CompletableFuture<Long> log(
      RequestId id, Optional<Identity> caller, Transition transition) {
    return loop.mutate(
        id,
        caller,
        (leader, call) -> admit(leader, call, transition),
        (leader, value) -> {
          if (!(value instanceof OperationResult.Counted(long token))) {
            throw LeaseFsException.invalid("request " + id + " was first used for another change");
          }
          if (transition.step() instanceof MirrorStep.Pair) {
            find(leader, transition.directory())
                .ifPresent(mirror -> leader.mirrors.heard(mirror, Optional.empty()));
          }
          if (transition.step() instanceof MirrorStep.Restrict restrict
              && restrict.leaseNanos() > 0) {
            find(leader, transition.directory())
                .ifPresent(mirror -> requireRestricted(leader, mirror, restrict));
          }
          return token;
        });
  }

  private static Operation admit(
      LeaderState leader, Operation.ClientCall call, Transition transition) {
    FilePath directory = transition.directory();
    Optional<MirrorEntry> present = find(leader, directory);
    new MirrorArguments(directory, leader.settings.terms()).check(transition.step(), present);
    if (transition.step() instanceof MirrorStep.Promote) {
      MirrorEntry mirror = present.orElseThrow(() -> MirrorRules.notMirrored(directory));
      MirrorRules.checkCurrent(mirror, transition);
      requireLeaseEnded(leader, mirror);
    }
    return new Operation.ChangeMirror(call, transition, leader.clock.wallMillis());
  }

  /** The mirror repeats the request, and completes its round only after a success. */
  private static void requireRestricted(
      LeaderState leader, MirrorEntry mirror, MirrorStep.Restrict step) {
    if (!leader.sites.canKeep(mirror, step)) {
      throw LeaseFsException.at(
          mirror.directory().text(),
          ErrorCode.OUTCOME_UNKNOWN,
          "waits for the chunk leases that would outlast its site lease");
    }
  }

  /** In any other role, a round that is on its way to the log could still extend the lease. */
  private static void requireLeaseEnded(LeaderState leader, MirrorEntry mirror) {
    MirrorRules.requireRole(mirror, Role.PROMOTING);
    long remainingNanos = leader.mirrors.status(mirror).remainingNanos();
    if (remainingNanos > 0) {
      throw LeaseFsException.at(
          mirror.directory().text(),
          ErrorCode.BUSY,
          "the source may write for another "
              + Math.ceilDiv(remainingNanos, 1_000_000_000L)
              + " s");
    }
  }

  @Override
  public CompletableFuture<List<Status>> listMirrors() {
    Optional<Identity> caller = Caller.current();
    return loop.later((leader, reply) ->
        leader.leaderCheck.answer(reply, () -> reply.complete(list(leader, caller))));
  }

  private static List<Status> list(LeaderState leader, Optional<Identity> caller) {
    boolean admin = leader.metadata.read(view -> view.access(caller).isUnrestricted());
    return leader.metadata.read(view -> view.mirrors().visibleTo(view.access(caller))).stream()
        .map(one -> admin ? leader.mirrors.status(one) : leader.mirrors.statusForUsers(one))
        .toList();
  }

  @Override
  public CompletableFuture<Void> reportMirror(FilePath directory, long token, Report report) {
    Report bounded =
        new Report(
            Math.max(0, report.bytesLeft()), Ascii.truncate(report.error(), MAX_TEXT, "..."));
    return loop.later((leader, reply) -> {
      MirrorEntry mirror =
          find(leader, directory)
              .filter(one -> one.admission().token() == token)
              .orElseThrow(() -> MirrorRules.takenOver(directory));
      leader.mirrors.heard(mirror, Optional.of(bounded));
      reply.complete(null);
    });
  }

  @Override
  public CompletableFuture<Ticket> takeTicket() {
    return CompletableFuture.completedFuture(loop.mirrorTimers().takeTicket());
  }

  private static Optional<MirrorEntry> find(LeaderState leader, FilePath directory) {
    return leader.metadata.read(view -> view.mirrors().find(directory));
  }
}
