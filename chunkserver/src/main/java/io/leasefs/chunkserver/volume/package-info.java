/** The data directories of a server as a set: their common incarnation, and lookups across them. */
@NullMarked
package io.leasefs.chunkserver.volume;

import org.jspecify.annotations.NullMarked;
