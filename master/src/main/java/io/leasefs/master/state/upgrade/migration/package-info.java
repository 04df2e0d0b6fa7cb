/** Brings the state of an earlier release up to the rules of a higher feature level. */
@NullMarked
package io.leasefs.master.state.upgrade.migration;

import org.jspecify.annotations.NullMarked;
