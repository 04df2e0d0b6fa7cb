/** Cache leases: sessions, grants, and the gate that makes conflicting changes wait. */
@NullMarked
package io.leasefs.master.cache;

import org.jspecify.annotations.NullMarked;
