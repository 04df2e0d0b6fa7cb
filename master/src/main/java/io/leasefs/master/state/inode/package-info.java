/** Inodes, and the tree that links them and keeps its totals. */
@NullMarked
package io.leasefs.master.state.inode;

import org.jspecify.annotations.NullMarked;
