/** Verifies the signatures of requests and of chunked payloads. */
@NullMarked
package io.leasefs.s3.auth;

import org.jspecify.annotations.NullMarked;
