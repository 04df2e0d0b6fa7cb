/** A benchmark client for any S3 endpoint. */
@NullMarked
package io.leasefs.tools.s3;

import org.jspecify.annotations.NullMarked;
