/**
 * Reads files. {@code AsyncReader} and {@code ChunkReads} never block; read-ahead, direct reads,
 * lengths and checksums are built on them.
 */
@NullMarked
package io.leasefs.client.read;

import org.jspecify.annotations.NullMarked;
