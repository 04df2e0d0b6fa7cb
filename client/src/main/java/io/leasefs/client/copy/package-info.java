/** Helps the command line, Hadoop and NIO to copy and move. Built on the public API. */
@NullMarked
package io.leasefs.client.copy;

import org.jspecify.annotations.NullMarked;
