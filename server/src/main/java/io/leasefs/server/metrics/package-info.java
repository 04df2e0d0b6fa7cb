/** Prometheus metrics derived from a master's admin API and events. */
@NullMarked
package io.leasefs.server.metrics;

import org.jspecify.annotations.NullMarked;
