/** Checks the permissions of a caller: owner, group, mode and ACL. */
@NullMarked
package io.leasefs.master.state.access;

import org.jspecify.annotations.NullMarked;
