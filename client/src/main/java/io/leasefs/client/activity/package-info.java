/** Counts what a client does and waits for, so that it can tell the master. */
@NullMarked
package io.leasefs.client.activity;

import org.jspecify.annotations.NullMarked;
