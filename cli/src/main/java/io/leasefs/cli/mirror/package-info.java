/** The commands that mirror a directory to another cluster. */
@NullMarked
package io.leasefs.cli.mirror;

import org.jspecify.annotations.NullMarked;
