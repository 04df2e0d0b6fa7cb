/** Mutual TLS from PEM files, for gRPC, Raft and HTTPS. */
@NullMarked
package io.leasefs.common.rpc.tls;

import org.jspecify.annotations.NullMarked;
