/** Makes a directory equal to a snapshot, and compares two trees. Nothing here blocks. */
@NullMarked
package io.leasefs.mirror.tree;

import org.jspecify.annotations.NullMarked;
