package io.leasefs.master.service;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.StateReads;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Serves {@link IdentityApi}. Thread-safe and non-blocking. */
public final class IdentityService implements IdentityApi {
  private final ControlLoop loop;
  private final StateReads state;
  private final MastersApi masters;
  private final Revocations revocations;

  public IdentityService(
      ControlLoop loop, StateReads state, MastersApi masters, Revocations revocations) {
    this.loop = loop;
    this.state = state;
    this.masters = masters;
    this.revocations = revocations;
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
  public CompletableFuture<RevocationList> offer(RevocationList held) {
    return masters
        .list()
        .thenCompose(group -> {
          Set<String> names =
              group.stream().map(master -> master.id().name()).collect(Collectors.toSet());
          boolean readOnly = loop.rollback().isPresent();
          boolean due =
              state.read(view -> {
                revocations.offer(view, held, names, readOnly);
                return !revocations.unlogged(view).isEmpty();
              });
          if (due && !readOnly) {
            // The chunkserver offers its list again until these entries are applied.
            var _ = loop.ask(this::logOffered);
          }
          return revoked(held.version());
        });
  }

  private int logOffered(LeaderState leader) {
    List<Operation.SetRevoked> operations = state.read(revocations::unlogged);
    operations.forEach(operation -> leader.log.propose(operation, (_, _) -> {}));
    return operations.size();
  }

  @Override
  public CompletableFuture<Void> setRevoked(String name, boolean revoked) {
    Identity.checkName(name);
    if (!revoked) {
      return log(name, /* revoked= */ false);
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
          return log(name, /* revoked= */ true);
        });
  }

  private CompletableFuture<Void> log(String name, boolean revoked) {
    return loop.later((leader, reply) -> {
      // This change gives the list a new version, after which no offer counts.
      logOffered(leader);
      leader.log.proposeFor(
          reply,
          new Operation.SetRevoked(name, revoked, leader.clock.wallMillis()),
          _ -> {
            // A client answers from its cache until the session, which it cannot renew, expires.
            long cachedNanos = revoked ? state.read(view -> cacheTtlNanos(view, name)) : 0;
            if (cachedNanos == 0) {
              reply.complete(null);
            } else {
              leader.tasks.after(cachedNanos, () -> reply.complete(null));
            }
          });
    });
  }

  private static long cacheTtlNanos(StateView view, String name) {
    return view.cacheSessions().stream()
        .filter(it -> !it.delegates())
        .filter(it -> view.identities().owner(it.session()).equals(Optional.of(name)))
        .mapToLong(CacheSessionEntry::ttlNanos)
        .max()
        .orElse(0);
  }
}
