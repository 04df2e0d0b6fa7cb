/** The records of the changes to the namespace, from which restores and followers learn. */
@NullMarked
package io.leasefs.master.state.changes;

import org.jspecify.annotations.NullMarked;
