/** Opens files for reading, reads ahead, and measures lengths and checksums. */
@NullMarked
package io.leasefs.client.read;

import org.jspecify.annotations.NullMarked;
