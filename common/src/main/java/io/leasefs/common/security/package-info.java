/** Identities, roles and the caller of the current request. */
@NullMarked
package io.leasefs.common.security;

import org.jspecify.annotations.NullMarked;
