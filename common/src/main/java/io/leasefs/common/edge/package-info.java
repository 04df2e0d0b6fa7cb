/**
 * Interfaces through which protocol code gets time, randomness and disk access. {@code server} has
 * the real implementations, and the simulator has ones that inject faults. Each interface documents
 * its threading, blocking and durability.
 */
@NullMarked
package io.leasefs.common.edge;

import org.jspecify.annotations.NullMarked;
