package io.leasefs.cli.namespace;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The words of a {@code find} expression. Order and repetition matter, so each occurrence is added
 * to a list.
 */
final class FindTerms {
  /** One occurrence, under the first of its option's names. */
  record Term(String name, String value) {}

  final List<Term> terms = new ArrayList<>();

  /** Declares the words as options, for the parser and the help page. */
  @Spec
  void declare(CommandSpec spec) {
    add(spec, "-name --name", "GLOB", "The name matches this pattern of *, ?, [a-z] and {a,b}.");
    add(spec, "-iname --iname", "GLOB", "Like --name, ignoring case.");
    add(spec, "-path", "GLOB", "The whole path matches; * also matches '/'.");
    add(spec, "-type --type", "f|d|l", "Only files, directories or symbolic links.");
    add(
        spec,
        "-size",
        "[+-]N[ckMG]",
        "Files of more than, less than or exactly N units, rounded up. Default unit: 512 bytes.");
    add(spec, "--min-size", "SIZE", "Only files of at least this size.");
    add(spec, "--max-size", "SIZE", "Only files of at most this size.");
    add(spec, "-empty", "", "Empty files and directories.");
    add(spec, "-mtime", "[+-]N", "Modified more than, less than or exactly N whole days ago.");
    add(spec, "-mmin", "[+-]N", "The same in minutes.");
    add(spec, "-newer", "PATH", "Modified later than this file.");
    add(spec, "--min-age", "DURATION", "Modified at least this long ago.");
    add(spec, "--max-age", "DURATION", "Modified at most this long ago.");
    add(spec, "-prune", "", "Do not descend into the directory.");
    add(spec, "-print", "", "Print the path. This is the default.");
    add(spec, "-print0 --print0", "", "End each path with NUL, for xargs -0.");
    add(spec, "-delete", "", "Move files and empty directories to the trash. It must come last.");
    add(spec, "-not !", "", "Negate the next condition.");
    add(spec, "-and -a", "", "Both conditions hold. This is the default.");
    add(spec, "-or", "", "Either condition holds; also -o.");
    add(spec, "(", "", "Begin a group.");
    add(spec, ")", "", "End a group.");
  }

  /** Adds an option with these space-separated names. It takes a value if it has a label. */
  private void add(CommandSpec spec, String names, String label, String description) {
    OptionSpec.Builder option =
        OptionSpec.builder(names.split(" ", -1))
            .description(description)
            .parameterConsumer(this::collect);
    spec.addOption(
        (label.isEmpty() ? option.type(boolean.class) : option.type(String.class).paramLabel(label))
            .build());
  }

  private void collect(Stack<String> arguments, ArgSpec option, CommandSpec command) {
    boolean takesValue = option.type() == String.class;
    if (takesValue && arguments.isEmpty()) {
      throw new MissingParameterException(command.commandLine(), option, "missing value");
    }
    terms.add(new Term(((OptionSpec) option).names()[0], takesValue ? arguments.pop() : ""));
  }

  /** Keeps GNU's words from being read as the global options {@code -m} and {@code -o}. */
  static final class GnuWords implements IParameterPreprocessor {
    private static final Set<String> UNSUPPORTED =
        Set.of(
            "-amin",
            "-atime",
            "-cmin",
            "-ctime",
            "-depth",
            "-exec",
            "-execdir",
            "-group",
            "-iregex",
            "-links",
            "-ls",
            "-mount",
            "-ok",
            "-okdir",
            "-perm",
            "-printf",
            "-quit",
            "-regex",
            "-user",
            "-xdev");

    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
      for (int i = arguments.size() - 1; i >= 0; i--) {
        String word = arguments.get(i);
        OptionSpec option = command.optionsMap().get(word);
        if (UNSUPPORTED.contains(word)) {
          throw new ParameterException(command.commandLine(), word + " is not supported");
        } else if (word.equals("-o") && i > 0 && isOption(arguments.get(i - 1), command)) {
          arguments.set(i, "-or");
        } else if (option != null && option.arity().min() > 0) {
          i--;
        }
      }
      return false;
    }

    private static boolean isOption(String word, CommandSpec command) {
      return word.startsWith("-") || command.optionsMap().containsKey(word);
    }
  }
}
