/** Commands that inspect and operate servers. */
@NullMarked
package io.leasefs.cli.admin;

import org.jspecify.annotations.NullMarked;
