/** Computes and combines CRC32C checksums. Thread-safe; no I/O. */
@NullMarked
package io.leasefs.common.checksum;

import org.jspecify.annotations.NullMarked;
