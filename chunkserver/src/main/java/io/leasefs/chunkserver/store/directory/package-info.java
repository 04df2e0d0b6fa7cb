/** The file names, descriptors, identity and health of one data directory. */
@NullMarked
package io.leasefs.chunkserver.store.directory;

import org.jspecify.annotations.NullMarked;
