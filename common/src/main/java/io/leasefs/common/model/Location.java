package io.leasefs.common.model;

/** A member and its current address. */
public record Location(Member member, ServerAddress address, String rack) {}
