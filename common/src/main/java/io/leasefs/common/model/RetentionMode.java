package io.leasefs.common.model;

/** Who may end a {@link Retention} early. */
public enum RetentionMode {
  /** The bucket's owner and administrators may, if they ask to bypass it. */
  GOVERNANCE,
  /** Nobody may. */
  COMPLIANCE
}
