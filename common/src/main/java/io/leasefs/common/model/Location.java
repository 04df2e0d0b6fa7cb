package io.leasefs.common.model;

/**
 * A member and its current address.
 *
 * @param slow whether its server is much slower than the others
 */
public record Location(Member member, ServerAddress address, String rack, boolean slow) {}
