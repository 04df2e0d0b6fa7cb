/** Builds the answers about files, listings and versions from all tables of the namespace. */
@NullMarked
package io.leasefs.master.state.reads;

import org.jspecify.annotations.NullMarked;
