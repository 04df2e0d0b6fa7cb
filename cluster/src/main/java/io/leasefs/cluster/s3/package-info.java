/** The command {@code leasefs s3}, with its settings. */
@NullMarked
package io.leasefs.cluster.s3;

import org.jspecify.annotations.NullMarked;
