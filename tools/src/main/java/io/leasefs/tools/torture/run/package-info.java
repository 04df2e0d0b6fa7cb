/** Runs {@code leasefs torture}: injects faults, reads the appended records and gives a verdict. */
@NullMarked
package io.leasefs.tools.torture.run;

import org.jspecify.annotations.NullMarked;
