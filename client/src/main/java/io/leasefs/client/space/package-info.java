/** Adds up the report on the use of the disks, for the command line and the console. */
@NullMarked
package io.leasefs.client.space;

import org.jspecify.annotations.NullMarked;
