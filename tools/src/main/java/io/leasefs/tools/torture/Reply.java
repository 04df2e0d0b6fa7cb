package io.leasefs.tools.torture;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Optional;

/** A change and the cluster's answer to it. */
record Reply(Operation change, Optional<LeaseFsException> error) {
  /** What an answer promises. */
  enum Outcome {
    APPLIED,
    /** The request is not valid in the current state, and had no effect. */
    REFUSED,
    /** The cluster lacks space or servers, or is busy. An atomic change had no effect. */
    REJECTED,
    /** The change may have taken effect, or may still do so. */
    UNKNOWN;

    static Outcome of(ErrorCode code) {
      return switch (code.reaction()) {
        case TELL, OTHER_REPLICA -> REFUSED;
        case BACK_OFF, TELL_TEMPORARY -> REJECTED;
        case RETRY, REFRESH -> UNKNOWN;
      };
    }

    /** Whether an injected fault can explain it. */
    boolean isTemporary() {
      return this == REJECTED || this == UNKNOWN;
    }
  }

  Outcome outcome() {
    return error.map(failure -> Outcome.of(failure.code())).orElse(Outcome.APPLIED);
  }

  @Override
  public String toString() {
    return change + " -> " + error.map(e -> e.code() + " (" + e.getMessage() + ")").orElse("OK");
  }
}
