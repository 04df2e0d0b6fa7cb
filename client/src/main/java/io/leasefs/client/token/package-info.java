/** Fetches, caches and attaches chunk access tokens. Used only in secure mode. */
@NullMarked
package io.leasefs.client.token;

import org.jspecify.annotations.NullMarked;
