package io.leasefs.common.model;

/** What the acknowledgement of a mutation guarantees (protocol, section 6). */
public enum Durability {
  /** Every replica has written it to the kernel, so it survives the crash of any process. */
  REPLICATED,
  /** Every replica has fsynced it, so it survives a power failure of all servers. */
  SYNCED
}
