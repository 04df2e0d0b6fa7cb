/** The content of a chunk access token. */
@NullMarked
package io.leasefs.common.token;

import org.jspecify.annotations.NullMarked;
