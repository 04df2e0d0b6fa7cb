/**
 * Runs a cluster as child processes on loopback. Use it from one thread at a time. Each child's
 * output is read by a separate thread.
 */
@NullMarked
package io.leasefs.testkit;

import org.jspecify.annotations.NullMarked;
