package io.leasefs.cli.command;

/** A command to which {@code --stale-ok} applies. It must not if a lookup can decide a change. */
public interface ReadOnlyCommand {}
