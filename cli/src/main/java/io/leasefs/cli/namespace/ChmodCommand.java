package io.leasefs.cli.namespace;

import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;

@Command(
    description = "Change the permission bits of files and directories.",
    preprocessor = ChmodCommand.RemovingMode.class,
    footer =
        """

        Modes restrict access in secure mode. In a directory with the sticky bit (1777 or +t),
        users can delete and rename only their own entries. Without u, g, o or a, a mode gives
        write permission to the owner only, as under umask 022. If an entry has an ACL, the
        group's bits are its mask, which also limits the named users and groups.

        Examples:
          leasefs touch -p /bin/run.sh
          leasefs chmod 755 /bin/run.sh
          leasefs chmod -R go-rwx /bin
        """)
final class ChmodCommand extends PermissionsCommand {
  @Parameters(
      index = "0",
      paramLabel = "MODE",
      description = "Octal, such as 644 or 2770, or symbolic, such as u+x,go-w or g+s.")
  private String mode = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "PATH",
      description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    int _ =
        ModeText.apply(
            mode, 0, /* directory= */ false); // Rejects an invalid mode once, not for each path.
    return changeAll(paths);
  }

  @Override
  int newMode(FileStatus entry) {
    return ModeText.apply(mode, entry.mode(), entry.folder());
  }

  @Override
  FileStatus change(FileStatus entry) {
    return client().setMode(entry.path().text(), newMode(entry));
  }

  /** Keeps a mode such as {@code -x} from being read as an option. */
  static final class RemovingMode implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
      for (int i = arguments.size() - 1; i >= 0 && !arguments.get(i).equals("--"); i--) {
        if (arguments.get(i).matches("-[rwxXst][-+=,ugoarwxXst]*")) {
          arguments.set(i, "a" + arguments.get(i));
        }
      }
      return false;
    }
  }
}
