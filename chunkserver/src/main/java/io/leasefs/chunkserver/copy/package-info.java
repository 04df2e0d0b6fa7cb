/**
 * Copies replicas between servers and repairs corrupt blocks. The source sends its committed state
 * and content. The receiver pulls until it has nearly caught up with the writers, and then installs
 * the replica. Runs on pool threads that may block on the disk.
 */
@NullMarked
package io.leasefs.chunkserver.copy;

import org.jspecify.annotations.NullMarked;
