/**
 * Shared storage for sealed replicas: append-only pack files, an index file beside each, and a
 * compact index in memory. {@link io.leasefs.chunkserver.pack.PackStore} is the entry point; the
 * format is described in {@link io.leasefs.chunkserver.pack.PackCodec}.
 */
@NullMarked
package io.leasefs.chunkserver.pack;

import org.jspecify.annotations.NullMarked;
