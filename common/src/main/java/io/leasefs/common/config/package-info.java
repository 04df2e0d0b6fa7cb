/** Parses the files, sizes, durations, local paths and credentials that users give as settings. */
@NullMarked
package io.leasefs.common.config;

import org.jspecify.annotations.NullMarked;
