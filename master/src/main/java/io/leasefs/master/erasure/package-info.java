/** Converts replicated chunks to erasure-coded stripes, and back. */
@NullMarked
package io.leasefs.master.erasure;

import org.jspecify.annotations.NullMarked;
