/** Thread-safe building blocks shared by the client and the servers. They start no threads. */
@NullMarked
package io.leasefs.common.concurrent;

import org.jspecify.annotations.NullMarked;
