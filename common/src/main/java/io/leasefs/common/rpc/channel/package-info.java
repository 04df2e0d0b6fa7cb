/** Connects to servers and carries calls to them, over gRPC or a direct port. */
@NullMarked
package io.leasefs.common.rpc.channel;

import org.jspecify.annotations.NullMarked;
