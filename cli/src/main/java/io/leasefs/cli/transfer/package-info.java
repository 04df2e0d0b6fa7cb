/** Commands that copy files and trees into, out of and within the cluster. */
@NullMarked
package io.leasefs.cli.transfer;

import org.jspecify.annotations.NullMarked;
