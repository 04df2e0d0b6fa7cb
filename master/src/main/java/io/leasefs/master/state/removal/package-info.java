/**
 * Deletes and restores entries, keeps old versions of keys, and purges what is no longer needed.
 */
@NullMarked
package io.leasefs.master.state.removal;

import org.jspecify.annotations.NullMarked;
