/** Commands for locks and leader elections. */
@NullMarked
package io.leasefs.cli.lock;

import org.jspecify.annotations.NullMarked;
