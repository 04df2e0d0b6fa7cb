/** The binding to libfuse 3's low-level API. No native address leaves this package. */
@NullMarked
package io.leasefs.fuse.kernel;

import org.jspecify.annotations.NullMarked;
