/** The tables of what has been deleted and is still stored. */
@NullMarked
package io.leasefs.master.state.trash;

import org.jspecify.annotations.NullMarked;
