/** Parses and evaluates bucket policies, without I/O. */
@NullMarked
package io.leasefs.s3.policy;

import org.jspecify.annotations.NullMarked;
