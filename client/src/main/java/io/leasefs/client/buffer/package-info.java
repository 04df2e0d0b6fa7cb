/** Bounds the memory that a client's streams and open files use for file data. */
@NullMarked
package io.leasefs.client.buffer;

import org.jspecify.annotations.NullMarked;
