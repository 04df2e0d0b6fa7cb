package io.leasefs.cli.command;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The arguments of a command that takes files of the cluster, or patterns with {@code --glob}. */
public final class FileArguments {
  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files.")
  private List<String> paths = new ArrayList<>();

  public List<String> typed() {
    return paths;
  }

  public List<String> expand(BaseCommand command) {
    return glob.expand(command, paths);
  }
}
