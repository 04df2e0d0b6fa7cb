/**
 * What only the logs of earlier releases need: their rules and their tags. Only replay may use it.
 */
@NullMarked
package io.leasefs.master.state.upgrade;

import org.jspecify.annotations.NullMarked;
