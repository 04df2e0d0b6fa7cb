/** Who uses the cluster: the leader's registry of clients, and what each of them holds. */
@NullMarked
package io.leasefs.master.clients;

import org.jspecify.annotations.NullMarked;
