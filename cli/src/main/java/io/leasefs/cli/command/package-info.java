/** What all commands share: the base class, settings, error reports and exit codes. */
@NullMarked
package io.leasefs.cli.command;

import org.jspecify.annotations.NullMarked;
