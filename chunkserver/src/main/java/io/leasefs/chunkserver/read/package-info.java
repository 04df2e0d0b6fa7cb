/**
 * Streams committed bytes from the store to readers, one part at a time and with backpressure. Runs
 * on a bounded number of threads that may block on the disk.
 */
@NullMarked
package io.leasefs.chunkserver.read;

import org.jspecify.annotations.NullMarked;
