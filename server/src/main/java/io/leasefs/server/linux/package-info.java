/** Calls of C functions, and formats of Linux that several programs use. */
@NullMarked
package io.leasefs.server.linux;

import org.jspecify.annotations.NullMarked;
