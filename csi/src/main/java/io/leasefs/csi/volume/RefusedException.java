package io.leasefs.csi.volume;

/** A refusal for which CSI prescribes a status that no error code of the cluster corresponds to. */
public final class RefusedException extends RuntimeException {
  /** The prescribed status. */
  public enum Kind {
    OUT_OF_RANGE,
    FAILED_PRECONDITION
  }

  private final Kind kind;

  public RefusedException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
