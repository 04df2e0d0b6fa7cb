/** Requests, responses, errors and encodings of the S3 protocol, independent of the HTTP server. */
@NullMarked
package io.leasefs.s3.protocol;

import org.jspecify.annotations.NullMarked;
