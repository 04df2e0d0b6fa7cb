/**
 * The {@code java.nio.file} provider for {@code leasefs://} URIs. See {@link
 * io.leasefs.client.nio.LeaseFsProvider}.
 */
@NullMarked
package io.leasefs.client.nio;

import org.jspecify.annotations.NullMarked;
