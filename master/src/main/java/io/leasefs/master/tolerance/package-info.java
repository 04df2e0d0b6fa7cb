/** Which servers the cluster can lose, or stop, without losing data. */
@NullMarked
package io.leasefs.master.tolerance;

import org.jspecify.annotations.NullMarked;
