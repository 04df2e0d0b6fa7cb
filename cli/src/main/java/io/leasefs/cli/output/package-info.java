/** Tables, JSON, progress lines and the formatting of values. */
@NullMarked
package io.leasefs.cli.output;

import org.jspecify.annotations.NullMarked;
