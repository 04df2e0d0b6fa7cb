/** The error codes, and the one exception type that crosses modules. Thread-safe. */
@NullMarked
package io.leasefs.common.error;

import org.jspecify.annotations.NullMarked;
