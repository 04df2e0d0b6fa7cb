/** The Hadoop file system for {@code leasefs://} URIs, built on the public client API. */
@NullMarked
package io.leasefs.hadoop;

import org.jspecify.annotations.NullMarked;
