/** The tables and log access that all parts of a leader share during one term. */
@NullMarked
package io.leasefs.master.term;

import org.jspecify.annotations.NullMarked;
