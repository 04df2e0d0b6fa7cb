package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.namespace.StepQueue.Step;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What chmod and setfacl share. */
abstract class PermissionsCommand extends WalkingCommand {
  private static final int OWNER_LISTS = 0500;

  @Option(
      names = {"-R", "--recursive"},
      description = "Change directories and their contents.")
  boolean recursive;

  @Mixin private GlobOption glob = new GlobOption();

  /** The mode that an entry will have. */
  abstract int newMode(FileStatus entry);

  abstract Step change(FileStatus entry);

  final int changeAll(List<String> paths) throws Exception {
    return each(glob.expand(this, paths), path -> changeTop(client().stat(path.text())));
  }

  /** GNU chmod ignores links in a tree, and follows one that is named. */
  private void changeTop(FileStatus top) {
    if (top.isSymlink()) {
      throw invalid(top.path() + ": is a symbolic link", "name its target");
    }
    changeTree(
        top,
        recursive ? Integer.MAX_VALUE : 0,
        entry -> entry.isSymlink() ? Optional.empty() : Optional.of(change(entry)));
  }

  @Override
  final boolean shutsOwnerOut(FileStatus directory) {
    return (newMode(directory) & OWNER_LISTS) != OWNER_LISTS;
  }
}
