/** Applies the placement rules to the servers and replicas that the leader knows. */
@NullMarked
package io.leasefs.master.placer;

import org.jspecify.annotations.NullMarked;
