/** The commands that mount a cluster and measure a mount. */
@NullMarked
package io.leasefs.fuse;

import org.jspecify.annotations.NullMarked;
