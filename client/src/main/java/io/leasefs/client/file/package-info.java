/**
 * Open files with the semantics of a local file system, for the mount and {@code java.nio.file}.
 * Nothing here blocks, so the simulator runs the same classes.
 */
@NullMarked
package io.leasefs.client.file;

import org.jspecify.annotations.NullMarked;
