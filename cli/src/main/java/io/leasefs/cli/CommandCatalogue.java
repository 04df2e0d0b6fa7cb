package io.leasefs.cli;

import io.leasefs.cli.command.ExitCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** All commands by name and group. A command's class is loaded only when it is used. */
public final class CommandCatalogue {
  /** The groups of the help page, in its order. */
  public enum Group {
    FILES,
    LEASES,
    CLUSTER,
    SERVICES,
    TOOLS
  }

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
            "namespace.Snapshot",
            "namespace.Mkdir",
            "namespace.Rmdir",
            "namespace.Touch",
            "namespace.Chmod",
            "namespace.Chown",
            "namespace.Chgrp",
            "namespace.Setrep",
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
        Group.TOOLS,
        List.of("config.Context", "config.Config", "admin.Fault", "Completion", "Version"));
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
      CommandLine help = new CommandLine(new HelpCommand());
      configureHelp(help.getCommandSpec(), "help");
      tree.addSubcommand("help", help);
      sections(tree);
    }
    HelpOption.addTo(tree.getCommandSpec());
    exitCodes(tree.getCommandSpec().usageMessage());
    return tree;
  }

  /** Applies the settings that all help pages share. */
  private static void configureHelp(CommandSpec spec, String name) {
    spec.name(name);
    HelpOption.addTo(spec);
    UsageMessageSpec usage = spec.usageMessage();
    usage.sortOptions(false);
    exitCodes(usage);
    HelpPage.configureHelp(spec);
    for (Map.Entry<String, CommandLine> sub : spec.subcommands().entrySet()) {
      configureHelp(sub.getValue().getCommandSpec(), sub.getKey());
    }
  }

  private static void exitCodes(UsageMessageSpec usage) {
    usage.exitCodeListHeading("%nExit codes:%n");
    Map<String, String> codes = new LinkedHashMap<>();
    for (String line : ExitCode.LIST) {
      codes.put(line.substring(0, line.indexOf(':')), line.substring(line.indexOf(':') + 1));
    }
    usage.exitCodeList(codes);
  }

  private static Object load(String className) {
    try {
      return CommandLine.defaultFactory().create(Class.forName(className));
    } catch (Exception e) {
      throw new IllegalStateException("cannot instantiate the command class: " + className, e);
    }
  }

  private void sections(CommandLine tree) {
    tree.getHelpSectionMap()
        .put(
            UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
            help -> {
              StringBuilder text = new StringBuilder();
              for (Group group : Group.values()) {
                appendGroup(text, help, group);
              }
              return text.append('\n').toString();
            });
  }

  private void appendGroup(StringBuilder text, Help help, Group group) {
    StringBuilder rows = new StringBuilder();
    for (Map.Entry<String, Entry> entry : entries.entrySet()) {
      if (entry.getValue().group() == group) {
        Help sub = help.subcommands().get(entry.getKey());
        if (sub != null) {
          String[] description = sub.commandSpec().usageMessage().description();
          rows.append(
              String.format(
                  "  %-12s %s%n", entry.getKey(), description.length == 0 ? "" : description[0]));
        }
      }
    }
    if (rows.length() > 0) {
      text.append('\n').append(group).append('\n').append(rows);
    }
  }
}
