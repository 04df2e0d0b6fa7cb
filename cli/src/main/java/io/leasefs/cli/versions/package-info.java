/** Commands for versioned buckets and object lock. */
@NullMarked
package io.leasefs.cli.versions;

import org.jspecify.annotations.NullMarked;
