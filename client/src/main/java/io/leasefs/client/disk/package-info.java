/** Keeps ranges of sealed chunks on a local disk. It never blocks the calling thread. */
@NullMarked
package io.leasefs.client.disk;

import org.jspecify.annotations.NullMarked;
