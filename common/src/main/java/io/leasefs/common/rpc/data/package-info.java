/**
 * The sockets of the data protocol: its framing, non-blocking connections, and the threads that
 * read them. Calls, authorization and the fallback to gRPC are in the parent package.
 */
@NullMarked
package io.leasefs.common.rpc.data;

import org.jspecify.annotations.NullMarked;
