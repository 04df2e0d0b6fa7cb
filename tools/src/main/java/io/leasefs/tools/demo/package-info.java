/**
 * Failover demos and the torture test. {@link io.leasefs.tools.demo.Verdict} and {@link
 * io.leasefs.tools.demo.TortureVerdict} compute results from recorded evidence alone. The other
 * classes run the clients, inject the faults and gather that evidence.
 */
@NullMarked
package io.leasefs.tools.demo;

import org.jspecify.annotations.NullMarked;
