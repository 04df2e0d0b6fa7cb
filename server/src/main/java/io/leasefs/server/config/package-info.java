/** Reads and validates a server's settings. */
@NullMarked
package io.leasefs.server.config;

import org.jspecify.annotations.NullMarked;
