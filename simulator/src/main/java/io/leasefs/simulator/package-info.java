/**
 * Deterministic simulation of a whole cluster. The production master, chunkserver and client
 * classes run on one event loop with virtual time, a faulty network, faulty disks and invariant
 * checks. Only one thread runs at a time, and the same seed gives the same run.
 */
@NullMarked
package io.leasefs.simulator;

import org.jspecify.annotations.NullMarked;
