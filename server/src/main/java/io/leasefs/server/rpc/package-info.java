/** Serves the APIs of {@code common.api}. Handlers run on network threads and must not block. */
@NullMarked
package io.leasefs.server.rpc;

import org.jspecify.annotations.NullMarked;
