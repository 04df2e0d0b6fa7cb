/** Authenticates, authorizes and audits RPCs in secure mode. */
@NullMarked
package io.leasefs.server.rpc.auth;

import org.jspecify.annotations.NullMarked;
