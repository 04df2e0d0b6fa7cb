/** Validated, immutable value types shared by all modules. */
@NullMarked
package io.leasefs.common.model;

import org.jspecify.annotations.NullMarked;
