/** The leader's side of locks: expiry, batching of changes, and waiting requests. */
@NullMarked
package io.leasefs.master.lock;

import org.jspecify.annotations.NullMarked;
