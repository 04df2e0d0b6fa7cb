/** What turns the non-blocking core into blocking calls: waits, callbacks and the timer. */
@NullMarked
package io.leasefs.client.blocking;

import org.jspecify.annotations.NullMarked;
