/** Computes a member of an erasure-coded stripe from the other members. */
@NullMarked
package io.leasefs.chunkserver.erasure;

import org.jspecify.annotations.NullMarked;
