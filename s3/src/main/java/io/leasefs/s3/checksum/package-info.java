/** The checksums that S3 clients send with objects and parts. */
@NullMarked
package io.leasefs.s3.checksum;

import org.jspecify.annotations.NullMarked;
