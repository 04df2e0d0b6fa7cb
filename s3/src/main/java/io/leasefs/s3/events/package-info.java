/** Delivers the events of buckets to the operator's webhooks. */
@NullMarked
package io.leasefs.s3.events;

import org.jspecify.annotations.NullMarked;
