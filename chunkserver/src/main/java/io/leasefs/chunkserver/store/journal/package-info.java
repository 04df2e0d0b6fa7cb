/** The format of a replica's journal and the content that it describes. */
@NullMarked
package io.leasefs.chunkserver.store.journal;

import org.jspecify.annotations.NullMarked;
