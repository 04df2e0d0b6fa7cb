package io.leasefs.master.gc;

/** The answer to a {@link Removal}. Only {@link #PROVEN} lets it proceed. */
enum Verdict {
  PROVEN,
  /** The proof is incomplete, for example because a server is silent. That is ordinary. */
  WAIT,
  /** The reason is false, so the component that gave it has made a mistake. */
  REFUSED;

  static Verdict waitUnless(boolean proven) {
    return proven ? PROVEN : WAIT;
  }

  static Verdict refuseUnless(boolean proven) {
    return proven ? PROVEN : REFUSED;
  }
}
