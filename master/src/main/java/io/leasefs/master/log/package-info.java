/**
 * The master's log interface, and its operations and results as immutable values. Results are
 * delivered on the apply thread.
 */
@NullMarked
package io.leasefs.master.log;

import org.jspecify.annotations.NullMarked;
