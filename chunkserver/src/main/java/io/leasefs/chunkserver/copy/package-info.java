/**
 * Copies replicas between servers and repairs corrupt blocks. The source sends a committed snapshot
 * and its content, and the copier pulls until it has nearly caught up and then installs the
 * replica. Runs on pool threads that may block on the disk.
 */
@NullMarked
package io.leasefs.chunkserver.copy;

import org.jspecify.annotations.NullMarked;
