/** The settings of versioned buckets, and the object locks on their files. */
@NullMarked
package io.leasefs.master.state.bucket;

import org.jspecify.annotations.NullMarked;
