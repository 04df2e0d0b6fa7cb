package io.leasefs.simulator;

/** Thrown to abort a task whose simulated process has died. */
final class ProcessDied extends Error {
  private static final long serialVersionUID = 1;

  ProcessDied(String host) {
    super(host, null, false, false);
  }
}
