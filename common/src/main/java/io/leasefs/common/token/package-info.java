/** Signs and verifies chunk access tokens. */
@NullMarked
package io.leasefs.common.token;

import org.jspecify.annotations.NullMarked;
