/** {@code leasefs init}: the certificates and settings of a cluster's hosts. */
@NullMarked
package io.leasefs.cluster.init;

import org.jspecify.annotations.NullMarked;
