/**
 * Assembles a chunkserver. {@code ChunkServer} routes requests from clients, peers and the master
 * to the replica they concern. All work on one chunk runs on the same serial executor.
 */
@NullMarked
package io.leasefs.chunkserver;

import org.jspecify.annotations.NullMarked;
