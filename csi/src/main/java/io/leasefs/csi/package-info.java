/** The commands of the Container Storage Interface (CSI) driver. */
@NullMarked
package io.leasefs.csi;

import org.jspecify.annotations.NullMarked;
