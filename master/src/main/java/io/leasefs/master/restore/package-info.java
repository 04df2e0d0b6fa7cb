/** Detects a log that was restored from a backup, and reconciles it with the replicas. */
@NullMarked
package io.leasefs.master.restore;

import org.jspecify.annotations.NullMarked;
