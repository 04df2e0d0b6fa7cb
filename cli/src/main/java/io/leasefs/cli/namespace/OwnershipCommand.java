package io.leasefs.cli.namespace;

import io.leasefs.cli.command.GlobOption;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What chown and chgrp share. */
abstract class OwnershipCommand extends WalkingCommand {
  @Option(
      names = {"-R", "--recursive"},
      description = "Change directories and their contents.")
  private boolean recursive;

  @Mixin private GlobOption glob = new GlobOption();

  final int change(OwnerText newOwner, List<String> paths) throws Exception {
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
