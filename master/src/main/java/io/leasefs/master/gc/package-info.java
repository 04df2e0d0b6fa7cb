/** Garbage collection: expired trash, deleted files, orphan replicas and ended clients. */
@NullMarked
package io.leasefs.master.gc;

import org.jspecify.annotations.NullMarked;
