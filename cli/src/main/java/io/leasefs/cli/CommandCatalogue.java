package io.leasefs.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** All commands by name and group. A command's class is loaded only when it is used. */
public final class CommandCatalogue {
  /** The groups of the help page, in its order. */
  public enum Group {
    FILES,
    LEASES,
    CLUSTER,
    SERVICES,
    TOOLS,
    TESTING
  }

  private static final String USAGE = "Usage: leasefs COMMAND [OPTION]... [ARGUMENT]...\n";

  /** The commands that people start with. */
  private static final List<String> FIRST =
      List.of(
          "mini",
          "context",
          "status",
          "ls",
          "put",
          "get",
          "cat",
          "rm",
          "restore",
          "snapshot",
          "mount",
          "s3");

  private record Entry(Group group, String className) {}

  private final Map<String, Entry> entries = new LinkedHashMap<>();

  /** The commands of this module. */
  public static CommandCatalogue ofClient() {
    CommandCatalogue catalogue = new CommandCatalogue();
    catalogue.addBuiltIn(
        Group.FILES,
        List.of(
            "namespace.Ls",
            "namespace.Tree",
            "namespace.Find",
            "namespace.Stat",
            "content.Cat",
            "content.Head",
            "content.Tail",
            "transfer.Put",
            "transfer.Get",
            "transfer.Sync",
            "content.Append",
            "content.Write",
            "content.Truncate",
            "content.Record",
            "transfer.Cp",
            "namespace.Mv",
            "namespace.Ln",
            "namespace.Rm",
            "namespace.Restore",
            "namespace.History",
            "namespace.Changes",
            "namespace.Snapshot",
            "versions.Versioning",
            "versions.Retention",
            "namespace.Mkdir",
            "namespace.Rmdir",
            "namespace.Touch",
            "namespace.Chmod",
            "namespace.Chown",
            "namespace.Chgrp",
            "namespace.Getfacl",
            "namespace.Setfacl",
            "namespace.Setrep",
            "namespace.Defaults",
            "namespace.Du",
            "namespace.Quota",
            "admin.Df",
            "chunk.Checksum",
            "content.Md5sum",
            "content.Sha256sum",
            "namespace.Test"));
    catalogue.addBuiltIn(
        Group.LEASES, List.of("chunk.Lease", "chunk.Why", "lock.Lock", "lock.Elect"));
    catalogue.addBuiltIn(
        Group.CLUSTER,
        List.of(
            "admin.Status",
            "doctor.Doctor",
            "admin.Console",
            "admin.Events",
            "clients.Top",
            "clients.Client",
            "admin.Node",
            "admin.Disk",
            "admin.Rebalance",
            "admin.Throttle",
            "admin.Ec",
            "chunk.Chunk",
            "chunk.Fsck",
            "chunk.Quarantine",
            "admin.Masters",
            "mirror.Mirror",
            "admin.Upgrade",
            "admin.Identity",
            "admin.Whoami",
            "namespace.Trash",
            "admin.Wait"));
    catalogue.addBuiltIn(
        Group.TOOLS, List.of("config.Context", "config.Config", "Completion", "Version"));
    catalogue.addBuiltIn(Group.TESTING, List.of("admin.Fault"));
    return catalogue;
  }

  /** Adds classes by name: {@code namespace.Ls} is {@code namespace.LsCommand}, run as "ls". */
  private void addBuiltIn(Group group, List<String> classes) {
    for (String name : classes) {
      String command = name.substring(name.indexOf('.') + 1).toLowerCase(Locale.ROOT);
      add(group, command, "io.leasefs.cli." + name + "Command");
    }
  }

  /** Adds a command of another module; its class has a no-argument constructor. */
  public CommandCatalogue add(Group group, String command, String className) {
    entries.put(command, new Entry(group, className));
    return this;
  }

  boolean knows(String command) {
    return entries.containsKey(command);
  }

  Set<String> names() {
    return entries.keySet();
  }

  /** Builds the tree of all commands, or of one if {@code only} is given. */
  CommandLine tree(RootCommand root, @Nullable String only) {
    CommandLine tree = new CommandLine(root);
    for (Map.Entry<String, Entry> entry : entries.entrySet()) {
      if (only == null || only.equals(entry.getKey())) {
        CommandLine command = new CommandLine(load(entry.getValue().className()));
        configureHelp(command.getCommandSpec(), entry.getKey());
        tree.addSubcommand(entry.getKey(), command);
      }
    }
    if (only == null) {
      CommandLine help = new CommandLine(new HelpCommand(this));
      configureHelp(help.getCommandSpec(), "help");
      tree.addSubcommand("help", help);
      tree.getHelpSectionMap().put(SECTION_KEY_COMMAND_LIST, _ -> overview(tree));
      tree.getCommandSpec().usageMessage().sectionKeys(List.of(SECTION_KEY_COMMAND_LIST));
      tree.getCommandSpec().usageMessage().exitCodeList(ExitCodeHelp.MEANINGS);
    }
    HelpOption.addTo(tree.getCommandSpec());
    return tree;
  }

  /** Applies the settings that all help pages share. */
  private static void configureHelp(CommandSpec spec, String name) {
    spec.name(name);
    HelpOption.addTo(spec);
    spec.usageMessage().sortOptions(false);
    HelpPage.configureHelp(spec);
    for (Map.Entry<String, CommandLine> sub : spec.subcommands().entrySet()) {
      configureHelp(sub.getValue().getCommandSpec(), sub.getKey());
    }
  }

  private static Object load(String className) {
    try {
      return CommandLine.defaultFactory().create(Class.forName(className));
    } catch (Exception e) {
      throw new IllegalStateException("cannot instantiate the command class: " + className, e);
    }
  }

  /** The page of {@code help --all}. */
  String allCommands(CommandLine tree) {
    StringBuilder page = new StringBuilder(USAGE);
    for (Group group : Group.values()) {
      List<String> names =
          entries.entrySet().stream()
              .filter(entry -> entry.getValue().group() == group)
              .map(Map.Entry::getKey)
              .toList();
      if (!names.isEmpty()) {
        page.append('\n').append(group).append('\n').append(rows(tree, names));
      }
    }
    return page + "\nSee 'leasefs help COMMAND' for options, examples and exit codes.\n";
  }

  /** The page of {@code help}, which must fit on a screen of 24 lines. */
  private static String overview(CommandLine tree) {
    List<String> names = FIRST.stream().filter(tree.getSubcommands()::containsKey).toList();
    return USAGE
        + "LeaseFS is a distributed file system. These commands get you started:\n\n"
        + rows(tree, names)
        + """

        Examples:
          leasefs mini                     # start a cluster on this machine
          date | leasefs put - /today      # in another terminal
          leasefs cat /today

        'leasefs help COMMAND' explains a command, and 'leasefs help --all' lists all.
        'leasefs help options' shows the options that all commands take.
        """;
  }

  private static String rows(CommandLine tree, List<String> names) {
    StringBuilder rows = new StringBuilder();
    for (String name : names) {
      CommandSpec command =
          Objects.requireNonNull(tree.getSubcommands().get(name)).getCommandSpec();
      rows.append("  %-12s %s\n".formatted(name, command.usageMessage().description()[0]));
    }
    return rows.toString();
  }
}
