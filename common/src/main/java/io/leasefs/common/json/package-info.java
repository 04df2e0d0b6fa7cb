/** Prints JSON for commands, admin pages and logs. Thread-safe. */
@NullMarked
package io.leasefs.common.json;

import org.jspecify.annotations.NullMarked;
