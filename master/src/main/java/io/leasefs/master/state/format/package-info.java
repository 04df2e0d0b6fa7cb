/** Encodes the values of a checkpoint. */
@NullMarked
package io.leasefs.master.state.format;

import org.jspecify.annotations.NullMarked;
