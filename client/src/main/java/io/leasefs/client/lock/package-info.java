/** Non-blocking lock sessions and claims, behind the public lock API. */
@NullMarked
package io.leasefs.client.lock;

import org.jspecify.annotations.NullMarked;
