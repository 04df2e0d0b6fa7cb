package io.leasefs.client.delegation;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Ends an operation that the delegated trees cannot answer as they are. It has changed nothing. */
final class Miss extends RuntimeException {
  private static final long serialVersionUID = 1;

  enum Need {
    /** It is outside all delegations. */
    DELEGATION,
    /** The node's entries. */
    LISTING,
    /** The node's attributes. */
    STATUS,
    /** A new allowance for the node's delegation. */
    ALLOWANCE,
    /** Only the master can decide it, so the node's delegation must be returned. */
    MASTER
  }

  final Need need;
  private final transient @Nullable Node node;

  Miss(Need need, @Nullable Node node) {
    super(null, null, false, false);
    this.need = need;
    this.node = node;
  }

  static Miss outside() {
    return new Miss(Need.DELEGATION, null);
  }

  Node node() {
    return Objects.requireNonNull(node);
  }
}
