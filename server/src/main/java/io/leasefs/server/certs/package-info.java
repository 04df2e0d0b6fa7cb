/** A small certificate authority, for clusters that have no other. */
@NullMarked
package io.leasefs.server.certs;

import org.jspecify.annotations.NullMarked;
