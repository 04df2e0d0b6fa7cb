/** Commands that list and change names and attributes. */
@NullMarked
package io.leasefs.cli.namespace;

import org.jspecify.annotations.NullMarked;
