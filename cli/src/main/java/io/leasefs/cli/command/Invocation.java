package io.leasefs.cli.command;

/** The options and streams of one run, held by the root of the command tree. */
public interface Invocation {
  GlobalOptions options();

  Streams streams();
}
