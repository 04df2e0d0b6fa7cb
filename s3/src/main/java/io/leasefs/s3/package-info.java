/** The S3 gateway: its command, its HTTP server and its keys. */
@NullMarked
package io.leasefs.s3;

import org.jspecify.annotations.NullMarked;
