/** Writes, recovers and reads the files of one replica. */
@NullMarked
package io.leasefs.chunkserver.store.chunk;

import org.jspecify.annotations.NullMarked;
