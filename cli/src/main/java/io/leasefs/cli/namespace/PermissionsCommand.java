package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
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

  abstract FileStatus change(FileStatus entry);

  final int changeAll(List<String> paths) throws Exception {
    return each(glob.expand(this, paths), path -> changeTree(client().stat(path.text())));
  }

  /** Lists a directory before a change that shuts its owner out, and after any other. */
  private void changeTree(FileStatus top) {
    Deque<FileStatus> deferred = new ArrayDeque<>();
    TreeWalk.walk(
        top,
        recursive ? Integer.MAX_VALUE : 0,
        this::listOrSkip,
        (entry, _, _) -> {
          while (!deferred.isEmpty() && !entry.path().isWithin(deferred.element().path())) {
            changeOrSkip(deferred.pop());
          }
          if (entry.isSymlink()) {
            skipLink(entry, top);
          } else if (entry.folder() && (newMode(entry) & OWNER_LISTS) != OWNER_LISTS) {
            deferred.push(entry);
          } else {
            changeOrSkip(entry);
          }
        });
    deferred.forEach(this::changeOrSkip);
  }

  /** GNU chmod ignores links in a tree, and follows one that is named. */
  private static void skipLink(FileStatus link, FileStatus top) {
    if (link.equals(top)) {
      throw invalid(link.path() + ": is a symbolic link", "name its target");
    }
  }

  private void changeOrSkip(FileStatus entry) {
    doOrSkip(() -> out().changed(change(entry)));
  }
}
