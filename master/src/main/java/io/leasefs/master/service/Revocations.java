package io.leasefs.master.service;

import io.leasefs.common.api.IdentityApi.Revocation;
import io.leasefs.common.api.IdentityApi.RevocationList;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Operation.SetRevoked;
import io.leasefs.master.state.IdentityTable;
import io.leasefs.master.state.StateView;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The names that a master refuses: those in its log, and those that only lost log entries had
 * revoked. Chunkservers offer the latter after a restore, and they are kept here until the master
 * can log them. Thread-safe; each call needs a view of the current state.
 */
public final class Revocations {
  private final Consumer<Collection<String>> enforce;

  // Guarded by this.
  private final Map<String, Revocation> offered = new TreeMap<>();
  private boolean awaitsLogging;
  private long versionAtOffer;

  public Revocations(Consumer<Collection<String>> enforce) {
    this.enforce = enforce;
  }

  /** Called after each log entry. */
  public void applied(StateView view, Effects effects) {
    if (effects.has(Effects.Table.REVOKED_IDENTITIES)) {
      update(view);
    }
  }

  /**
   * Takes the names of a list that is newer than the log's, if it is from lost entries. At other
   * times, no chunkserver can have a name refused.
   *
   * @param exempt the masters, because revoking one could cost the quorum
   * @param readOnly whether the master has noticed a loss that nobody has accepted yet
   */
  synchronized void offer(
      StateView view, RevocationList held, Set<String> exempt, boolean readOnly) {
    boolean lost =
        readOnly || view.restores().awaitsGeneration() || view.restores().isOld(held.version());
    if (!lost || held.version() <= version(view)) {
      return;
    }
    for (Revocation entry : held.entries()) {
      if (offered.size() < IdentityTable.MAX_REVOKED && !exempt.contains(entry.name())) {
        offered.putIfAbsent(entry.name(), entry);
      }
    }
    awaitsLogging = true;
    versionAtOffer = version(view);
    enforceAll(view);
  }

  /**
   * The operations that log the offered names. They give the list a new version, which ends the
   * offers, so there is one even if no name is missing.
   */
  synchronized List<SetRevoked> unlogged(StateView view) {
    if (!awaitsLogging) {
      return List.of();
    }
    List<SetRevoked> missing =
        offered.values().stream()
            .filter(entry -> !view.identities().isRevoked(entry.name()))
            .map(entry -> new SetRevoked(entry.name(), /* revoked= */ true, entry.revokedMillis()))
            .toList();
    return missing.isEmpty() ? List.of(new SetRevoked("", /* revoked= */ false, 0)) : missing;
  }

  private synchronized void update(StateView view) {
    if (version(view) != versionAtOffer) {
      offered.clear();
      awaitsLogging = false;
    }
    enforceAll(view);
  }

  private void enforceAll(StateView view) {
    Set<String> names = new HashSet<>(view.identities().revoked(0).names());
    names.addAll(offered.keySet());
    enforce.accept(names);
  }

  private static long version(StateView view) {
    return view.identities().version();
  }
}
