/** The file of known clusters, {@code config.yaml}. */
@NullMarked
package io.leasefs.cli.context;

import org.jspecify.annotations.NullMarked;
