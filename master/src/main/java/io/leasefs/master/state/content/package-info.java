/** Relates files to their chunks: which files share a chunk, and which policy codes it. */
@NullMarked
package io.leasefs.master.state.content;

import org.jspecify.annotations.NullMarked;
