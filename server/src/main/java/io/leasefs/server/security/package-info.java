/** Keeps the revoked identities of a server, and signs and verifies access tokens. */
@NullMarked
package io.leasefs.server.security;

import org.jspecify.annotations.NullMarked;
