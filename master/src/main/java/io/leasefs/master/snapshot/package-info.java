/** Takes snapshots and clones, and copies a shared chunk before it is written. */
@NullMarked
package io.leasefs.master.snapshot;

import org.jspecify.annotations.NullMarked;
