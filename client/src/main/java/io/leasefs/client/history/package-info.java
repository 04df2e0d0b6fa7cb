/** Chooses former versions of a file or tree, and plans and makes the changes that restore them. */
@NullMarked
package io.leasefs.client.history;

import org.jspecify.annotations.NullMarked;
