/**
 * The holder's side of delegations (protocol, section 15): a copy of the delegated trees, the
 * journal of changes that the cluster does not have yet, and locally granted locks. Never blocks.
 */
@NullMarked
package io.leasefs.client.delegation;

import org.jspecify.annotations.NullMarked;
