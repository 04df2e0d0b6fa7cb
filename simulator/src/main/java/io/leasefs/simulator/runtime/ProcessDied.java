package io.leasefs.simulator.runtime;

import com.google.common.base.Throwables;
import org.jspecify.annotations.Nullable;

/** Thrown to abort a task whose simulated process has died. */
public final class ProcessDied extends Error {
  private static final long serialVersionUID = 1;

  public ProcessDied(String host) {
    super(host, null, false, false);
  }

  /** Whether a future failed only because its process died, so that nobody learns of it. */
  public static boolean caused(@Nullable Throwable failure) {
    return failure != null && Throwables.getRootCause(failure) instanceof ProcessDied;
  }
}
