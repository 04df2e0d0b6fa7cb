/** Applies the lifecycle rules of buckets in the background. */
@NullMarked
package io.leasefs.s3.lifecycle;

import org.jspecify.annotations.NullMarked;
