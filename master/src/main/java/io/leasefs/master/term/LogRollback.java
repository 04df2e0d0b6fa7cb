package io.leasefs.master.term;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Ordinal;
import io.leasefs.master.cluster.LogWitness.Heard;

/**
 * Evidence that the log has lost its tail: a chunkserver has seen a later entry or term.
 *
 * @param heard what the chunkserver has seen
 * @param lastApplied where the log ends
 * @param term the leader's term, prefixed by the generation
 * @param sinceNanos time of detection; no lease was granted or renewed afterwards
 */
public record LogRollback(Heard heard, long lastApplied, long term, long sinceNanos) {

  /** A one-line description. */
  public String line() {
    String what =
        heard.ordinal() > lastApplied
            ? "it ends at "
                + entry(lastApplied)
                + ", and "
                + heard.server()
                + " has heard of "
                + entry(heard.ordinal())
            : "its term is "
                + term(term)
                + ", and "
                + heard.server()
                + " has heard of term "
                + term(heard.term());
    return "the master's log is short: " + what + "; the master is read-only";
  }

  /** The error for every request other than a lookup. */
  public LeaseFsException refusal() {
    return new LeaseFsException(
        ErrorCode.LOG_SHORT,
        line(),
        "restore the newest backup of the master's directory; if there is none,"
            + " 'leasefs masters raise-generation' continues without the lost entries");
  }

  private static String entry(long ordinal) {
    return "entry " + term(ordinal);
  }

  private static String term(long led) {
    return Ordinal.generation(led) == 0
        ? Long.toString(Ordinal.index(led))
        : Ordinal.index(led) + " of generation " + Ordinal.generation(led);
  }
}
