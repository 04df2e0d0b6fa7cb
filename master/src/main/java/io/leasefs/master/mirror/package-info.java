/** Stops the writers of mirrored directories, and reports on the mirrors. */
@NullMarked
package io.leasefs.master.mirror;

import org.jspecify.annotations.NullMarked;
