/**
 * Requests to the masters: routing, retries, the session and cached locations. Starts no threads:
 * code runs on caller, network and scheduler threads.
 */
@NullMarked
package io.leasefs.client.meta;

import org.jspecify.annotations.NullMarked;
