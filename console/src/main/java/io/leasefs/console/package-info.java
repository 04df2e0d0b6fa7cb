/** The server side of the web console. The page itself is in the resource directory {@code web}. */
@NullMarked
package io.leasefs.console;

import org.jspecify.annotations.NullMarked;
