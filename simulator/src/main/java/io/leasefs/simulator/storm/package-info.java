/**
 * Short runs with a few small files and many faults on any server, which test repair, disks,
 * stripes and copy on write. Every block stays recoverable, so no loss is excused.
 */
@NullMarked
package io.leasefs.simulator.storm;

import org.jspecify.annotations.NullMarked;
