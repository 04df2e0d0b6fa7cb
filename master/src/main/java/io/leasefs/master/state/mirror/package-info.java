/** The logged roles of mirrored directories, and the changes that each role allows. */
@NullMarked
package io.leasefs.master.state.mirror;

import org.jspecify.annotations.NullMarked;
