/**
 * Stores replicas on disk (protocol, section 6), each as a data file with the raw content and a
 * journal. {@link io.leasefs.chunkserver.store.chunk.ActionQueue} (one per chunk, on an injected
 * executor, one run at a time) is the only writer of a chunk's files and of its {@link
 * io.leasefs.chunkserver.store.chunk.ChunkFile}; reads run on any thread and may block on the disk.
 * The same classes run in the server and in the simulator.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Payload is written before its record, so after a process crash every complete record has
 *       its payload.
 *   <li>Payload goes directly into the data file only at offsets unused since the last checkpoint.
 *       All other payload is stored in the journal, so recovery can redo every overwrite in order
 *       without destroying later data.
 *   <li>The data file is overwritten only after the record with the new block checksums is fsynced.
 *       Until then, reads overlay the journal's bytes on the data file's.
 *   <li>The journal records how far it has been fsynced (the watermark). An invalid record below
 *       that point is corruption, and one above it ends the journal.
 * </ul>
 */
@NullMarked
package io.leasefs.chunkserver.store;

import org.jspecify.annotations.NullMarked;
