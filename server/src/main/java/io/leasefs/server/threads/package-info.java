/** The threads, timer and random source from which a server's main class builds the process. */
@NullMarked
package io.leasefs.server.threads;

import org.jspecify.annotations.NullMarked;
