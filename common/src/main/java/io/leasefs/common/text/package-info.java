/** Makes users' text safe to show in terminals and logs. Thread-safe. */
@NullMarked
package io.leasefs.common.text;

import org.jspecify.annotations.NullMarked;
