/** Helps the command line and the NIO provider to make copies. Built on the public API. */
@NullMarked
package io.leasefs.client.copy;

import org.jspecify.annotations.NullMarked;
