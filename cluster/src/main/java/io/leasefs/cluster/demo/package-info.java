/**
 * Failover demos and the torture test. {@link io.leasefs.cluster.demo.Verdict} and {@link
 * io.leasefs.cluster.demo.TortureVerdict} compute results from recorded evidence alone. The other
 * classes run the clients, inject the faults and gather that evidence.
 */
@NullMarked
package io.leasefs.cluster.demo;

import org.jspecify.annotations.NullMarked;
