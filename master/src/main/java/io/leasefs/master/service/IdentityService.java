package io.leasefs.master.service;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.term.StateReads;
import io.leasefs.server.security.AccessControl;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves {@link IdentityApi}. Thread-safe and non-blocking. */
public final class IdentityService implements IdentityApi {
  private final ControlLoop loop;
  private final StateReads state;
  private final MastersApi masters;

  public IdentityService(ControlLoop loop, StateReads state, MastersApi masters) {
    this.loop = loop;
    this.state = state;
    this.masters = masters;
  }

  /** Keeps a master's access control in step with its log. Call it before the log is opened. */
  public static void enforceRevocations(ReplicatedState state, AccessControl access) {
    state.observe((view, effects) -> {
      if (effects.has(Effects.Table.REVOKED_IDENTITIES)) {
        access.setRevoked(view.identities().revoked(0).names());
      }
    });
  }

  @Override
  public CompletableFuture<Optional<Identity>> whoAmI() {
    return CompletableFuture.completedFuture(Caller.current());
  }

  @Override
  public CompletableFuture<RevocationList> revoked(long knownVersion) {
    return CompletableFuture.completedFuture(
        state.read(view -> view.identities().revoked(knownVersion)));
  }

  @Override
  public CompletableFuture<Void> setRevoked(String name, boolean revoked) {
    Identity.checkName(name);
    if (!revoked) {
      return log(name, false);
    }
    if (Caller.current().filter(caller -> caller.name().equals(name)).isPresent()) {
      throw invalid(
          name + " is your own identity", "revoke it with another administrator's certificate");
    }
    return masters
        .list()
        .thenCompose(group -> {
          // Revoking a member could cost the quorum that is needed to undo it.
          if (loop.role().leading()
              && group.stream().anyMatch(master -> master.id().name().equals(name))) {
            throw invalid(
                name + " is one of the masters",
                "remove it from the group first; see 'leasefs masters --help'");
          }
          return log(name, true);
        });
  }

  private CompletableFuture<Void> log(String name, boolean revoked) {
    CompletableFuture<OperationResult> logged =
        loop.later((leader, reply) ->
            leader.log.propose(
                new Operation.SetRevoked(name, revoked, leader.clock.wallMillis()),
                reply,
                (committed, failure) -> {
                  if (committed == null) {
                    reply.completeExceptionally(failure);
                  } else {
                    reply.complete(committed.result());
                  }
                }));
    return logged.thenAccept(OperationResult::valueOrThrow);
  }
}
