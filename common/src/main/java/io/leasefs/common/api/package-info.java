/**
 * The interfaces between processes, in model types. The servers implement them, and {@code
 * common.rpc} implements them over gRPC. All calls are asynchronous; a failed future carries a
 * {@link io.leasefs.common.error.LeaseFsException}.
 */
@NullMarked
package io.leasefs.common.api;

import org.jspecify.annotations.NullMarked;
