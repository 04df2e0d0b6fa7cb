/**
 * Fault injection for demonstrations and torture tests. These thread-safe decorators wrap the
 * server's network and disk interfaces, and are installed only if fault injection is enabled at
 * startup. The protocol code does not depend on them.
 */
@NullMarked
package io.leasefs.chunkserver.fault;

import org.jspecify.annotations.NullMarked;
