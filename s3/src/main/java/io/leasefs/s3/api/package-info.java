/** Translates each S3 operation into calls of the store. */
@NullMarked
package io.leasefs.s3.api;

import org.jspecify.annotations.NullMarked;
