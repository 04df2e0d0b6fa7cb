/** Maps buckets, objects and multipart uploads to directories and files. */
@NullMarked
package io.leasefs.s3.store;

import org.jspecify.annotations.NullMarked;
