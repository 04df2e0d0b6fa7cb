/** Writes at offsets, truncates and makes holes. Never blocks. */
@NullMarked
package io.leasefs.client.overwrite;

import org.jspecify.annotations.NullMarked;
