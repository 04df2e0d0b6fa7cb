/** The logged feature level. */
@NullMarked
package io.leasefs.master.state.level;

import org.jspecify.annotations.NullMarked;
