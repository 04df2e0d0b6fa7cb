/** Synthetic chunkservers and clients, and the scenarios that measure a real master under them. */
@NullMarked
package io.leasefs.tools.bench.scale;

import org.jspecify.annotations.NullMarked;
