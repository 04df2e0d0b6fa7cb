/** Workloads that measure a running cluster through the client library. */
@NullMarked
package io.leasefs.tools.bench;

import org.jspecify.annotations.NullMarked;
