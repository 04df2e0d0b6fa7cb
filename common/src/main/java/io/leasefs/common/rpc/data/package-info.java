/** The sockets of the data protocol: its framing, non-blocking connections, buffers and threads. */
@NullMarked
package io.leasefs.common.rpc.data;

import org.jspecify.annotations.NullMarked;
