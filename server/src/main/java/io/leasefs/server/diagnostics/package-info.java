/** What a server tells {@code leasefs doctor}. */
@NullMarked
package io.leasefs.server.diagnostics;

import org.jspecify.annotations.NullMarked;
