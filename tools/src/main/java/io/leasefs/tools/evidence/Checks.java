package io.leasefs.tools.evidence;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;

/** Collects the failed checks of a demo or torture run. Thread-safe. */
public final class Checks {
  private final List<String> safety = new ArrayList<>();
  private final List<String> speed = new ArrayList<>();

  /** A check that must hold however slow the machine is. */
  public synchronized void safety(boolean holds, String failure) {
    if (!holds) {
      safety.add(failure);
    }
  }

  /** Records a failure of safety. */
  public void fail(String failure) {
    safety(false, failure);
  }

  /** A check that something happened in time. */
  public synchronized void speed(boolean holds, String failure) {
    if (!holds) {
      speed.add(failure);
    }
  }

  /** Records a client's error, which is a failure of speed if it only ran out of time. */
  public synchronized void clientFailed(String client, LeaseFsException error) {
    (isTimeout(error) ? speed : safety).add(client + ": " + error.getMessage());
  }

  synchronized void addAll(Failures failures) {
    safety.addAll(failures.safety());
    speed.addAll(failures.speed());
  }

  private static boolean isTimeout(LeaseFsException error) {
    return error.code() == ErrorCode.TIMED_OUT
        || error.code() == ErrorCode.UNREACHABLE
        || error.code() == ErrorCode.OUTCOME_UNKNOWN;
  }

  public synchronized Failures failures() {
    return new Failures(safety, speed);
  }
}
