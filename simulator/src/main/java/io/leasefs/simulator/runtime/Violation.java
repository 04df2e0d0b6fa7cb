package io.leasefs.simulator.runtime;

/**
 * A violated invariant.
 *
 * @param invariant its name in the protocol, such as I1
 * @param message a description with the offending values
 */
public record Violation(String invariant, String message) {
  @Override
  public String toString() {
    return invariant + ": " + message;
  }
}
