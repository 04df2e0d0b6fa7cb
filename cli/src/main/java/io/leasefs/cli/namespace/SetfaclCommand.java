package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclSpec;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Change the access control lists of files and directories.",
    preprocessor = SetfaclCommand.ShortModify.class,
    footer =
        """

        Commas separate ENTRIES, such as user:alice:rw-,group:staff:r-x,mask::rwx,other::---.
        New files and directories inherit the entries that begin with 'default:'. Each word may
        be shortened to its first letter. The permission X gives x only to directories, and to
        files that someone may execute already. The mask is computed unless you give one.

        The options apply in this order: -b, -k, --set, -x, -m.

        Examples:
          leasefs mkdir -p /projects/atlas
          leasefs setfacl -R -m user:alice:rwX,default:user:alice:rwX /projects/atlas
          leasefs setfacl -x user:alice /projects/atlas
          leasefs setfacl -R -b /projects/atlas
        """)
final class SetfaclCommand extends PermissionsCommand {
  private static final int ANY_EXECUTE = 0111;

  /** An X in the last field of an entry. */
  private static final Pattern CONDITIONAL = Pattern.compile("X(?=[-rwxX]*\\s*(?:[,#\\n]|$))");

  @Option(
      names = "--modify",
      paramLabel = "ENTRIES",
      description = "Add these entries, or change their permissions. -m ENTRIES means the same.")
  private List<String> added = new ArrayList<>();

  @Option(
      names = {"-x", "--remove"},
      paramLabel = "ENTRIES",
      description = "Remove these entries, which are written without permissions.")
  private List<String> removed = new ArrayList<>();

  @Option(
      names = "--set",
      paramLabel = "ENTRIES",
      description =
          "Replace the access entries, the default entries or both. Takes the output of getfacl.")
  private List<String> replacing = new ArrayList<>();

  @Option(
      names = {"-b", "--remove-all"},
      description = "Remove the ACL, so that only the mode remains.")
  private boolean removeAll;

  @Option(
      names = {"-k", "--remove-default"},
      description = "Remove the default entries.")
  private boolean removeDefaults;

  @Option(
      names = {"-d", "--default"},
      description = "Treat all ENTRIES as default entries.")
  private boolean asDefaults;

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  private record Edits(AclSpec replacing, AclSpec removed, AclSpec added) {}

  @Override
  int walk() throws Exception {
    if (!removeAll
        && !removeDefaults
        && Stream.of(added, removed, replacing).allMatch(List::isEmpty)) {
      throw usageError("give one of -m, -x, --set, -b and -k");
    }
    Edits _ =
        edits(
            /* executable= */ true,
            /* withDefaults= */ true); // Rejects invalid entries once, not for each path.
    return changeAll(paths);
  }

  @Override
  int newMode(FileStatus entry) {
    return newAcl(entry).applyTo(entry.mode());
  }

  @Override
  FileStatus change(FileStatus entry) {
    return client().editAcl(entry, this::newAcl);
  }

  private Acl newAcl(FileStatus entry) {
    Edits edits =
        edits(entry.folder() || (entry.mode() & ANY_EXECUTE) != 0, entry.folder() || !recursive);
    int mode = removeAll ? entry.acl().modeWithoutEntries(entry.mode()) : entry.mode();
    Acl acl = removeAll ? Acl.NONE : entry.acl();
    try {
      acl = edits.replacing.replaceIn(removeDefaults ? acl.withDefaults(List.of()) : acl, mode);
      acl = edits.added.addTo(edits.removed.removeFrom(acl, mode), mode);
    } catch (LeaseFsException failure) {
      throw failure.saying(entry.path() + ": " + failure.getMessage());
    }
    if (!entry.folder() && !acl.defaults().isEmpty()) {
      throw invalid(entry.path() + ": only a directory has default entries");
    }
    return acl;
  }

  private Edits edits(boolean executable, boolean withDefaults) {
    Function<String, AclSpec> withPermissions =
        text -> AclSpec.parse(CONDITIONAL.matcher(text).replaceAll(executable ? "x" : "-"));
    return new Edits(
        parse(replacing, withPermissions, withDefaults),
        parse(removed, AclSpec::parseNames, withDefaults),
        parse(added, withPermissions, withDefaults));
  }

  private AclSpec parse(
      List<String> texts, Function<String, AclSpec> parser, boolean withDefaults) {
    AclSpec given = parser.apply(String.join("\n", texts));
    List<AclEntry> all = Stream.concat(given.access().stream(), given.defaults().stream()).toList();
    if (all.isEmpty() && !texts.isEmpty()) {
      throw invalid("ENTRIES is empty", "give at least one entry, such as user:alice:rw-");
    }
    List<AclEntry> defaults = asDefaults ? all : given.defaults();
    return new AclSpec(
        asDefaults ? List.of() : given.access(), withDefaults ? defaults : List.of());
  }

  /** Reads {@code -m} as --modify, unless what follows is the address of a master. */
  static final class ShortModify implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
      for (int i = arguments.size() - 1; i > 0 && !arguments.get(i).equals("--"); i--) {
        String flags = arguments.get(i);
        String value = arguments.get(i - 1);
        if (flags.matches("-[Rbdkqv]*m")
            && value.contains(":")
            && !value.matches(".*(:\\d{2,}|])")) {
          arguments.set(i, "--modify");
          if (!flags.equals("-m")) {
            arguments.add(i + 1, flags.substring(0, flags.length() - 1));
          }
        }
      }
      return false;
    }
  }
}
