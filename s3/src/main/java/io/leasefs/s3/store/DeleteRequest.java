package io.leasefs.s3.store;

import java.util.function.BooleanSupplier;

/**
 * The deletion of one key.
 *
 * @param versioned whether it deletes the version that the key names, or else adds a delete marker
 */
public record DeleteRequest(
    ObjectKey key,
    DeleteCondition condition,
    boolean versioned,
    BooleanSupplier bypassGovernance) {}
