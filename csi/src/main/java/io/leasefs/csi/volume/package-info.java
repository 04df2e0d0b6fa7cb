/** Volumes and their snapshots as directories of the cluster. */
@NullMarked
package io.leasefs.csi.volume;

import org.jspecify.annotations.NullMarked;
