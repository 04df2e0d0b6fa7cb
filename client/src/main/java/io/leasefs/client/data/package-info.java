/**
 * Reads and writes file data. {@code WriteCore} makes decisions without I/O, and the classes around
 * it perform them. Starts no threads: code runs on caller, network and scheduler threads, one at a
 * time per file.
 */
@NullMarked
package io.leasefs.client.data;

import org.jspecify.annotations.NullMarked;
