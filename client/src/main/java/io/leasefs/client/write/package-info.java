/** Opens files for writing, and buffers what is written to a stream. */
@NullMarked
package io.leasefs.client.write;

import org.jspecify.annotations.NullMarked;
