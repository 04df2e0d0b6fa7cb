/**
 * Startup code that both servers share: settings, logging, the lock and identity of a data
 * directory, and the shutdown order. Runs on the main thread; shutdown runs on the JVM's shutdown
 * thread.
 */
@NullMarked
package io.leasefs.server.start;

import org.jspecify.annotations.NullMarked;
