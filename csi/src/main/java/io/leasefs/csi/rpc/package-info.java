/** The gRPC services that Kubernetes calls. */
@NullMarked
package io.leasefs.csi.rpc;

import org.jspecify.annotations.NullMarked;
