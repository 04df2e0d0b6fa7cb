/** Identities, roles and credentials. */
@NullMarked
package io.leasefs.common.security;

import org.jspecify.annotations.NullMarked;
