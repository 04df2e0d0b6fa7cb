/** Records and checks what clients and servers saw during a demo or a torture run. */
@NullMarked
package io.leasefs.tools.evidence;

import org.jspecify.annotations.NullMarked;
