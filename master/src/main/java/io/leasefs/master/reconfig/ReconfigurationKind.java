package io.leasefs.master.reconfig;

/**
 * Whether a requested reconfiguration revokes the chunk's lease, and whether it seals the chunk.
 */
public enum ReconfigurationKind {
  KEEP_OPEN,
  REVOKE,
  SEAL,
  REVOKE_AND_SEAL;

  boolean revokes() {
    return this == REVOKE || this == REVOKE_AND_SEAL;
  }

  boolean seals() {
    return this == SEAL || this == REVOKE_AND_SEAL;
  }
}
