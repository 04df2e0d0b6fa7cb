/** Finds inodes by path or by id. */
@NullMarked
package io.leasefs.master.state.lookup;

import org.jspecify.annotations.NullMarked;
