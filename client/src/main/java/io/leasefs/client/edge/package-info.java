/** The client's injected dependencies: time, randomness and the network. */
@NullMarked
package io.leasefs.client.edge;

import org.jspecify.annotations.NullMarked;
