/** Checks the protocol's invariants against the messages, log entries and disks of a run. */
@NullMarked
package io.leasefs.simulator.rules;

import org.jspecify.annotations.NullMarked;
