/** Commands that show and change the settings of the command line. */
@NullMarked
package io.leasefs.cli.config;

import org.jspecify.annotations.NullMarked;
