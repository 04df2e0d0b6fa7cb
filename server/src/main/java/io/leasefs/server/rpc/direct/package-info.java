/** Accepts connections on a chunkserver's direct port and serves direct reads. */
@NullMarked
package io.leasefs.server.rpc.direct;

import org.jspecify.annotations.NullMarked;
