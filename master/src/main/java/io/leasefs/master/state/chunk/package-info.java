/** The logged state of chunks. */
@NullMarked
package io.leasefs.master.state.chunk;

import org.jspecify.annotations.NullMarked;
