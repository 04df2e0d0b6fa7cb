/** What the clients have done lately, for {@code leasefs top}. Nothing here is logged. */
@NullMarked
package io.leasefs.master.activity;

import org.jspecify.annotations.NullMarked;
