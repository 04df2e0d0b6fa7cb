/**
 * Clients and servers for the APIs of {@code common.api}, over gRPC and the chunkservers' direct
 * ports. Callbacks run on network threads and must not block.
 */
@NullMarked
package io.leasefs.common.rpc;

import org.jspecify.annotations.NullMarked;
