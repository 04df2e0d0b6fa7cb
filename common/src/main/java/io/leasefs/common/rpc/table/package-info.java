/** Declares each unary RPC once: its roles, its client method and its server binding. */
@NullMarked
package io.leasefs.common.rpc.table;

import org.jspecify.annotations.NullMarked;
