/**
 * Failover demos. {@link io.leasefs.tools.demo.Verdict} computes the result from recorded evidence
 * alone. The other classes run the clients and inject the faults.
 */
@NullMarked
package io.leasefs.tools.demo;

import org.jspecify.annotations.NullMarked;
