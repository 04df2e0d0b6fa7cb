/** Builds the features of the directory tree, and applies the changes that involve most of them. */
@NullMarked
package io.leasefs.master.state.namespace;

import org.jspecify.annotations.NullMarked;
