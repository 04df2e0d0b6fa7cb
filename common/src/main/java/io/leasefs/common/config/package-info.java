/**
 * The settings of a process, from flags, {@code LEASEFS_*} variables, a file and defaults, in that
 * order of precedence. They are read once at start-up and are immutable.
 */
@NullMarked
package io.leasefs.common.config;

import org.jspecify.annotations.NullMarked;
