package io.leasefs.simulator.liveness;

import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.StoredFiles;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Recovery: within a bound, all that survives is readable and repaired, and the cluster takes
 * writes. Otherwise the status names a command, and the same holds after that command.
 */
final class RecoveryRules {
  static final String NAME = Driver.RECOVERY;

  /** A client's session, a lease and the repair delay take 100 s together. */
  static final long BOUND_NANOS = 120 * Driver.SECOND;

  /** How often the operator follows the status to resolve one failure. */
  private static final int MAX_REMEDIES = 3;

  private static final long RETRY_NANOS = 5 * Driver.SECOND;

  private final Driver driver;
  private final Remedies remedies;
  private final StoredFiles files;
  private final Survivors survivors;
  private final TruthRules truth;

  RecoveryRules(
      Driver driver, Remedies remedies, StoredFiles files, Survivors survivors, TruthRules truth) {
    this.driver = driver;
    this.remedies = remedies;
    this.files = files;
    this.survivors = survivors;
    this.truth = truth;
  }

  /** Waits until the cluster has recovered and its status is true. */
  void awaitRecovery() {
    driver.loop.evaluated(NAME);
    resolve(this::serviceFailure);
    resolve(survivors::missingRepair);
    remainingAfterBound(truth::misstatement, 0)
        .ifPresent(what -> driver.fail(TruthRules.NAME, what));
  }

  /** Requires that another client can write to the files that were open, and that all is intact. */
  void finish() {
    for (StoredFiles.Entry file : files.leftOpen()) {
      resolve(() ->
          survivors.files().contains(file)
              ? Probe.describe(
                  driver,
                  "overwriting " + file.path(),
                  files.edit(driver.newClient(Driver.User.NEWCOMER), file))
              : Optional.empty());
    }
    resolve(this::serviceFailure);
  }

  private Optional<String> serviceFailure() {
    Probe probe = truth.probe();
    return probe.readFailure(survivors.files()).or(probe::writeFailure);
  }

  /** Requires a failure to end, by itself or after the commands that the status names. */
  void resolve(Supplier<Optional<String>> failure) {
    remainingAfterBound(failure, MAX_REMEDIES).ifPresent(what -> driver.fail(NAME, what));
  }

  /** As {@link #resolve}, but a drain may wait for a stopped server until that is given up. */
  void resolveDrain(Supplier<Optional<String>> failure) {
    Optional<String> remaining = remainingAfterBound(failure, MAX_REMEDIES);
    if (remaining.isPresent()) {
      driver.require(NAME, remedies.giveUpStoppedServers(), remaining.get());
      resolve(failure);
    }
  }

  /** The bound starts again after each remedy. */
  private Optional<String> remainingAfterBound(
      Supplier<Optional<String>> failure, int remediesLeft) {
    long limit = driver.loop.now() + BOUND_NANOS;
    Optional<String> found = failure.get();
    while (found.isPresent() && driver.loop.now() < limit) {
      boolean applied = remediesLeft > 0 && remedies.apply();
      driver.pass(RETRY_NANOS);
      if (applied) {
        return remainingAfterBound(failure, remediesLeft - 1);
      }
      found = failure.get();
    }
    return found;
  }
}
