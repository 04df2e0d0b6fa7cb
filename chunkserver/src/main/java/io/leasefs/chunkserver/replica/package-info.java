/**
 * The replication protocol of one replica (protocol, sections 4 to 8): fencing of old versions,
 * mutation order, deduplication, sealing and recovery. This code uses no clock, I/O, lock or
 * thread. The caller passes it one event at a time, on the chunk's executor.
 */
@NullMarked
package io.leasefs.chunkserver.replica;

import org.jspecify.annotations.NullMarked;
