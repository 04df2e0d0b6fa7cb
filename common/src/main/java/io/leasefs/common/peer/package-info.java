/** Tells a slow chunkserver from a failed one, and limits what is sent to a slow one. */
@NullMarked
package io.leasefs.common.peer;

import org.jspecify.annotations.NullMarked;
