/** A benchmark client for any S3 endpoint. */
@NullMarked
package io.leasefs.s3.bench;

import org.jspecify.annotations.NullMarked;
