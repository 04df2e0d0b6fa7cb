/** Finds chunks with too few or too many replicas and repairs them. */
@NullMarked
package io.leasefs.master.replication;

import org.jspecify.annotations.NullMarked;
