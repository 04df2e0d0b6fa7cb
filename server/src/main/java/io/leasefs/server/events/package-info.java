/**
 * A server's history of lease and replica events, for operators and external checkers. Thread-safe,
 * with short critical sections. The listener of the log decides where events are written.
 */
@NullMarked
package io.leasefs.server.events;

import org.jspecify.annotations.NullMarked;
