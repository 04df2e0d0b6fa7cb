package io.leasefs.cli.namespace;

import io.leasefs.cli.command.GlobOption;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** What chown and chgrp share. */
abstract class OwnershipCommand extends WalkingCommand {
  @Option(
      names = {"-R", "--recursive"},
      description = "Change directories and their contents.")
  private boolean recursive;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "PATH",
      description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  final int change(OwnerText newOwner) throws Exception {
    return each(
        glob.expand(this, paths),
        path ->
            TreeWalk.walk(
                client().stat(path.text()),
                recursive ? Integer.MAX_VALUE : 0,
                this::listOrSkip,
                (entry, _, _) -> doOrSkip(() -> out().changed(newOwner.applyTo(client(), entry)))));
  }
}
