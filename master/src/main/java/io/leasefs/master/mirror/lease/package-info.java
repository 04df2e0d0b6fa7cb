/** The site lease of a mirrored directory, and what must wait for its end. */
@NullMarked
package io.leasefs.master.mirror.lease;

import org.jspecify.annotations.NullMarked;
