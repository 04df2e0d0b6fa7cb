/** The files that client sessions have open for writing, or hold. */
@NullMarked
package io.leasefs.master.state.open;

import org.jspecify.annotations.NullMarked;
