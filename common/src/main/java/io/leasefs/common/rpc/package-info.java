/**
 * Clients for the APIs of {@code common.api}. Callbacks run on network threads and must not block.
 */
@NullMarked
package io.leasefs.common.rpc;

import org.jspecify.annotations.NullMarked;
