/**
 * The HTTP admin port of a server: health, metrics and pages that other components add. Each
 * request runs on its own thread.
 */
@NullMarked
package io.leasefs.server.admin;

import org.jspecify.annotations.NullMarked;
