/** Commands that read a file or append to it. */
@NullMarked
package io.leasefs.cli.content;

import org.jspecify.annotations.NullMarked;
