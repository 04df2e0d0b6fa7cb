package io.leasefs.cli.namespace;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Show the access control lists of files and directories.",
    footer =
        """

        Without an ACL, it shows the three entries that the mode stands for. If the mask takes
        permissions from an entry, '#effective:' shows those that are left.

        Examples:
          leasefs mkdir -p /projects/atlas
          leasefs getfacl /projects/atlas
          leasefs getfacl -R -s /projects    # everything that has an ACL
        """)
final class GetfaclCommand extends WalkingCommand implements ReadOnlyCommand {
  @Option(
      names = {"-R", "--recursive"},
      description = "Include the contents of directories.")
  private boolean recursive;

  @Option(
      names = {"-a", "--access"},
      description = "Show only the access entries.")
  private boolean onlyAccess;

  @Option(
      names = {"-d", "--default"},
      description = "Show only the default entries.")
  private boolean onlyDefaults;

  @Option(
      names = {"-c", "--omit-header"},
      description = "Leave out the path, owner and group.")
  private boolean omitHeader;

  @Option(
      names = {"-s", "--skip-base"},
      description = "Leave out files and directories that have no ACL.")
  private boolean skipBase;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    Listing listing = out().listing().withoutHeader();
    int exit =
        each(glob.expand(this, paths), path -> showTree(client().stat(path.text()), listing));
    listing.finish();
    return exit;
  }

  private void showTree(FileStatus top, Listing listing) {
    if (top.isSymlink()) {
      throw LeaseFsException.invalid(top.path() + ": is a symbolic link", "name its target");
    }
    TreeWalk.walk(
        top,
        recursive ? Integer.MAX_VALUE : 0,
        this::listOrSkip,
        (entry, _, _) -> {
          if (!entry.isSymlink() && !(skipBase && entry.acl().isEmpty())) {
            show(entry, listing);
          }
        });
  }

  private void show(FileStatus entry, Listing listing) {
    List<AclEntry> access =
        onlyDefaults && !onlyAccess ? List.of() : entry.acl().accessOr(entry.mode());
    List<AclEntry> defaults = onlyAccess && !onlyDefaults ? List.of() : entry.acl().defaults();
    String owner = FileStatus.displayName(entry.owner());
    String group = FileStatus.displayName(entry.group());
    if (!out().isTable()) {
      listing.add(
          entry.path().text(),
          Json.object(
              "path", entry.path().text(),
              "owner", owner,
              "group", group,
              "mode", String.format("%04o", entry.mode()),
              "access", access.stream().map(AclEntry::toString).toList(),
              "default", defaults.stream().map(AclEntry::toString).toList()));
      return;
    }
    if (!omitHeader) {
      out().line("# file: " + Printable.of(entry.path().text()));
      out().line("# owner: " + owner);
      out().line("# group: " + group);
    }
    print("", access);
    print(onlyDefaults && !onlyAccess ? "" : "default:", defaults);
    out().line("");
  }

  private void print(String prefix, List<AclEntry> entries) {
    for (AclEntry entry : entries) {
      int left =
          entry.permissions() & (entry.kind().isMasked() ? Acl.maskOf(entries) : FileMode.ALL);
      String note = left == entry.permissions() ? "" : "\t#effective:" + FileMode.letters(left);
      out().line(prefix + entry + note);
    }
  }
}
