/** Stores the versions of inodes that the snapshots of a directory share. */
@NullMarked
package io.leasefs.master.state.snapshot.history;

import org.jspecify.annotations.NullMarked;
