/** The logged directory tree, with its permissions, quotas, writers and trash. */
@NullMarked
package io.leasefs.master.state.namespace;

import org.jspecify.annotations.NullMarked;
