/**
 * The master's replicated state, which changes only through {@code apply}. It is deterministic and
 * uses no clock, randomness, I/O or locks. Only the apply thread writes it, and readers rely on the
 * lock in {@code ReplicatedState}. The records that it returns are immutable and may be kept.
 */
@NullMarked
package io.leasefs.master.state;

import org.jspecify.annotations.NullMarked;
