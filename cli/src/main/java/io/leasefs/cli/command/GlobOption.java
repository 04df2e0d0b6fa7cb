package io.leasefs.cli.command;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.ErrorSubjects;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** The {@code --glob} option, which expands patterns in paths as a shell does. */
public final class GlobOption {
  /** The hint for a missing name that looks like a pattern. */
  public static final String HINT =
      "names are literal; --glob expands patterns in ls, cat, rm, cp, mv, get and similar commands";

  @Option(names = "--glob", description = "Expand *, ?, [a-z] and {a,b} in paths, as a shell does.")
  private boolean enabled;

  public boolean isEnabled() {
    return enabled;
  }

  /** Keeps a command that has expanded its patterns from suggesting this option. */
  static LeaseFsException explain(LeaseFsException error, CommandSpec command) {
    OptionSpec option = command.findOption("--glob");
    return option != null
            && Boolean.TRUE.equals(option.getValue())
            && error.reason() == ErrorReason.NO_SUCH_PATH
            && ErrorSubjects.path(error).filter(NamePattern::looksLikePattern).isPresent()
        ? error.hinting("the pattern matches nothing")
        : error;
  }

  /** Replaces each pattern by its matches in order, or keeps it if there is none. */
  public List<String> expand(BaseCommand command, List<String> paths) {
    if (!enabled) {
      return paths;
    }
    List<String> expanded = new ArrayList<>();
    for (String path : paths) {
      List<FilePath> matches =
          NamePattern.looksLikePattern(path) ? matches(command.client(), path) : List.of();
      if (matches.isEmpty()) {
        expanded.add(path);
      }
      matches.forEach(match -> expanded.add(match.text()));
    }
    return expanded;
  }

  private static List<FilePath> matches(LeaseFs client, String pattern) {
    List<String> parts = FilePath.parse(pattern).names();
    List<FilePath> found = List.of(FilePath.ROOT);
    for (int i = 0; i < parts.size(); i++) {
      boolean directory = i < parts.size() - 1 || pattern.endsWith("/");
      List<FilePath> next = new ArrayList<>();
      for (FilePath parent : found) {
        for (FileStatus child : children(client, parent, parts.get(i))) {
          if (child.folder() || !directory) {
            next.add(child.path());
          }
        }
      }
      found = next;
    }
    return found;
  }

  private static List<FileStatus> children(LeaseFs client, FilePath parent, String part) {
    try {
      if (!NamePattern.looksLikePattern(part)) {
        return List.of(client.stat(parent.child(part).text()));
      }
      NamePattern pattern = new NamePattern(part);
      List<FileStatus> children = new ArrayList<>();
      for (FileStatus entry : client.entries(parent.text())) {
        String name = entry.path().name();
        boolean hidden = name.startsWith(".") && !part.startsWith(".");
        if (!hidden && !entry.path().equals(parent) && pattern.matches(name)) {
          children.add(entry);
        }
      }
      return Collections.unmodifiableList(children);
    } catch (LeaseFsException e) {
      if (e.code() == ErrorCode.NOT_FOUND || e.code() == ErrorCode.NOT_A_DIRECTORY) {
        return List.of();
      }
      throw e;
    }
  }
}
