/** The command line: parsing, help and the catalogue of commands. Start at {@link Cli}. */
@NullMarked
package io.leasefs.cli;

import org.jspecify.annotations.NullMarked;
