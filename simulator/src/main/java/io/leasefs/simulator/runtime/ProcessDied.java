package io.leasefs.simulator.runtime;

/** Thrown to abort a task whose simulated process has died. */
public final class ProcessDied extends Error {
  private static final long serialVersionUID = 1;

  public ProcessDied(String host) {
    super(host, null, false, false);
  }
}
