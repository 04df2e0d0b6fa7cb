package io.leasefs.client.delegation;

import io.leasefs.common.api.Delegating.Allowance;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What is left of one delegation's allowance. A deletion returns nothing to it; the next allowance
 * shows that room. No I/O and no clock.
 */
final class Budget {
  /** The latest request for an allowance. */
  CompletableFuture<Boolean> request = CompletableFuture.completedFuture(true);

  private @Nullable Allowance granted;

  /** All that has been spent, and the part of it that earlier allowances cover. */
  private Allowance spent = Allowance.NONE;

  private Allowance covered = Allowance.NONE;

  Allowance spent() {
    return spent;
  }

  /**
   * Takes an allowance that was requested when the master had applied this much of the spending.
   */
  void grant(Allowance allowance, Allowance applied) {
    granted = allowance;
    covered = applied;
  }

  /** Whether to ask for an allowance before the next change. */
  boolean isLow() {
    return granted == null || (!spent.equals(covered) && !fits(granted.bytes() / 2 + 1, 1));
  }

  boolean trySpend(long bytes, long files) {
    boolean fits = fits(bytes, files);
    if (fits) {
      spent = new Allowance(spent.bytes() + bytes, spent.files() + files);
    }
    return fits;
  }

  private boolean fits(long bytes, long files) {
    return granted != null
        && spent.bytes() - covered.bytes() + bytes <= granted.bytes()
        && spent.files() - covered.files() + files <= granted.files();
  }
}
