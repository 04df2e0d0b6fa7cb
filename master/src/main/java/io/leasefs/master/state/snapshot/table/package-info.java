/** The tables of snapshots, their schedules and their locks. */
@NullMarked
package io.leasefs.master.state.snapshot.table;

import org.jspecify.annotations.NullMarked;
