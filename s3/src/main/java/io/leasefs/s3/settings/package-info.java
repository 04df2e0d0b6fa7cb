/** Parses and evaluates the XML settings of buckets, without I/O. */
@NullMarked
package io.leasefs.s3.settings;

import org.jspecify.annotations.NullMarked;
