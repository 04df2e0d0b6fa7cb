/** The routes by which changes to the namespace reach the master. */
@NullMarked
package io.leasefs.client.change;

import org.jspecify.annotations.NullMarked;
