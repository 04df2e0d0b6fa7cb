/**
 * Reads files. {@code AsyncReader}, {@code ChunkReads} and {@code ReadWindow} never block; direct
 * reads, lengths and checksums are built on them.
 */
@NullMarked
package io.leasefs.client.read;

import org.jspecify.annotations.NullMarked;
