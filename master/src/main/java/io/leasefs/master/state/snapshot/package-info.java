/** The rules and effects of logged snapshots and clones. */
@NullMarked
package io.leasefs.master.state.snapshot;

import org.jspecify.annotations.NullMarked;
