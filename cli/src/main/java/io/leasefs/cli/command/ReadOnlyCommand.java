package io.leasefs.cli.command;

/** Marks a command that only reads, so that {@code --stale-ok} applies to it. */
public interface ReadOnlyCommand {}
