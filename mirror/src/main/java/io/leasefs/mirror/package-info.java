/** Keeps a copy of a directory in another cluster, as an ordinary client of both. */
@NullMarked
package io.leasefs.mirror;

import org.jspecify.annotations.NullMarked;
