/**
 * The streams between this chunkserver and its peers. Each stream carries requests down the
 * replication chain and replies back up. Thread-safe: a thread that queues a message may also send
 * those queued before it, without holding a lock.
 */
@NullMarked
package io.leasefs.chunkserver.pipeline;

import org.jspecify.annotations.NullMarked;
