package io.leasefs.cli;

import io.leasefs.cli.command.GlobalOptions;
import io.leasefs.cli.command.Invocation;
import io.leasefs.cli.command.Streams;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The top-level command, which holds the global options and the streams. */
@Command(name = "leasefs", sortOptions = false)
final class RootCommand implements Runnable, Invocation {
  @Option(names = "--version", description = "Show the version of this program.")
  private boolean version;

  @Mixin GlobalOptions options = new GlobalOptions();
  @Spec @Nullable CommandSpec spec;

  final Streams streams;

  RootCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public void run() {
    CommandSpec here = java.util.Objects.requireNonNull(spec);
    if (version) {
      here.commandLine().getOut().println(VersionCommand.line());
      return;
    }
    here.commandLine().usage(here.commandLine().getOut());
  }

  @Override
  public GlobalOptions options() {
    return options;
  }

  @Override
  public Streams streams() {
    return streams;
  }
}
