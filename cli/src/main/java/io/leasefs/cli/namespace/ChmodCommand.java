package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Change the permission bits of files and directories.",
    preprocessor = ChmodCommand.RemovingMode.class,
    footer =
        """

        Modes restrict access in secure mode. In a directory with the sticky bit (1777 or +t),
        users can delete and rename only their own entries. Without u, g, o or a, a mode gives
        write permission to the owner only, as under umask 022.

        Examples:
          leasefs touch -p /bin/run.sh
          leasefs chmod 755 /bin/run.sh
          leasefs chmod -R go-rwx /bin
        """)
final class ChmodCommand extends WalkingCommand {
  private static final int OWNER_LISTS = 0500;

  @Option(
      names = {"-R", "--recursive"},
      description = "Change directories and their contents.")
  private boolean recursive;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(
      index = "0",
      paramLabel = "MODE",
      description = "Octal, such as 644, or symbolic, such as u+x,go-w.")
  private String mode = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "PATH",
      description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    int _ = ModeText.apply(mode, 0, false); // Rejects an invalid mode once, not for each path.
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
            change(deferred.pop());
          }
          if (entry.isSymlink()) {
            skipLink(entry, top);
          } else if (entry.folder() && (newMode(entry) & OWNER_LISTS) != OWNER_LISTS) {
            deferred.push(entry);
          } else {
            change(entry);
          }
        });
    deferred.forEach(this::change);
  }

  /** GNU chmod ignores links in a tree, and follows one that is named. */
  private static void skipLink(FileStatus link, FileStatus top) {
    if (link.equals(top)) {
      throw invalid(link.path() + ": is a symbolic link", "name its target");
    }
  }

  private int newMode(FileStatus entry) {
    return ModeText.apply(mode, entry.mode(), entry.folder());
  }

  private void change(FileStatus entry) {
    doOrSkip(() -> out().changed(client().setMode(entry.path().text(), newMode(entry))));
  }

  /** Keeps a mode such as {@code -x} from being read as an option. */
  static final class RemovingMode implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
      for (int i = arguments.size() - 1; i >= 0 && !arguments.get(i).equals("--"); i--) {
        if (arguments.get(i).matches("-[rwxXt][-+=,ugoarwxXt]*")) {
          arguments.set(i, "a" + arguments.get(i));
        }
      }
      return false;
    }
  }
}
