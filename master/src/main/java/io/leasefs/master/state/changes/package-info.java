/** The records of the changes to the namespace, from which a restore learns what has happened. */
@NullMarked
package io.leasefs.master.state.changes;

import org.jspecify.annotations.NullMarked;
