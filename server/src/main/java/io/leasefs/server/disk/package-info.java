/**
 * The local file system implementation of {@code common.edge.Disk}, and group commit for fsyncs.
 * Thread-safe; calls block on the disk.
 */
@NullMarked
package io.leasefs.server.disk;

import org.jspecify.annotations.NullMarked;
