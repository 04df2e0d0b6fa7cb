/** The logged clock, and the deadlines of the locks that it ends. */
@NullMarked
package io.leasefs.master.state.clock;

import org.jspecify.annotations.NullMarked;
