/** The file system that a mount serves, built on the client library. */
@NullMarked
package io.leasefs.fuse.fs;

import org.jspecify.annotations.NullMarked;
