/** Converts API values and failures to and from their gRPC form. */
@NullMarked
package io.leasefs.common.rpc.codec;

import org.jspecify.annotations.NullMarked;
