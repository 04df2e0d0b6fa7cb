/** The mounts of the volumes on one node. */
@NullMarked
package io.leasefs.csi.mount;

import org.jspecify.annotations.NullMarked;
