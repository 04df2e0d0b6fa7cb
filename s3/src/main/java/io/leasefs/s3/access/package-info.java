/** Decides with whose permissions a request runs, from its key and its bucket's settings. */
@NullMarked
package io.leasefs.s3.access;

import org.jspecify.annotations.NullMarked;
