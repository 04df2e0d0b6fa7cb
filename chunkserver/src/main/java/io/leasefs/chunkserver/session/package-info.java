/**
 * The server's session with the master: registration and heartbeats. {@code SessionCore} is a state
 * machine without I/O or clock. {@code MasterSession} executes its actions on a dedicated serial
 * executor, so that data traffic never delays a heartbeat.
 */
@NullMarked
package io.leasefs.chunkserver.session;

import org.jspecify.annotations.NullMarked;
