/** Checks changes against quotas, and reserves room for the holders of delegations. */
@NullMarked
package io.leasefs.master.state.quota;

import org.jspecify.annotations.NullMarked;
