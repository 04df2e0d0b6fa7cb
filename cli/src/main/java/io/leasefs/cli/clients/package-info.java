/** Commands about the clients of a cluster. */
@NullMarked
package io.leasefs.cli.clients;

import org.jspecify.annotations.NullMarked;
