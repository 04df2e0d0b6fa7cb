package io.leasefs.cli.namespace;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The words of a {@code find} expression. The fields only declare them for the parser and the help
 * page; order and repetition matter, so each occurrence is added to a list instead.
 */
@SuppressWarnings("UnusedVariable")
final class FindTerms {
  /** One occurrence, under the first of its option's names. */
  record Term(String name, String value) {}

  final List<Term> terms = new ArrayList<>();

  @Option(
      names = {"-name", "--name"},
      paramLabel = "GLOB",
      parameterConsumer = Collector.class,
      description = "The name matches this pattern of *, ?, [a-z] and {a,b}.")
  private @Nullable String name;

  @Option(
      names = {"-iname", "--iname"},
      paramLabel = "GLOB",
      parameterConsumer = Collector.class,
      description = "Like --name, ignoring case.")
  private @Nullable String iname;

  @Option(
      names = "-path",
      paramLabel = "GLOB",
      parameterConsumer = Collector.class,
      description = "The whole path matches; * also matches '/'.")
  private @Nullable String path;

  @Option(
      names = {"-type", "--type"},
      paramLabel = "f|d|l",
      parameterConsumer = Collector.class,
      description = "Only files, directories or symbolic links.")
  private @Nullable String type;

  @Option(
      names = "-size",
      paramLabel = "[+-]N[ckMG]",
      parameterConsumer = Collector.class,
      description =
          "Files of more than, less than or exactly N units, rounded up. Default unit: 512 bytes.")
  private @Nullable String size;

  @Option(
      names = "--min-size",
      paramLabel = "SIZE",
      parameterConsumer = Collector.class,
      description = "Only files of at least this size.")
  private @Nullable String minSize;

  @Option(
      names = "--max-size",
      paramLabel = "SIZE",
      parameterConsumer = Collector.class,
      description = "Only files of at most this size.")
  private @Nullable String maxSize;

  @Option(
      names = "-empty",
      parameterConsumer = Collector.class,
      description = "Empty files and directories.")
  private boolean empty;

  @Option(
      names = "-mtime",
      paramLabel = "[+-]N",
      parameterConsumer = Collector.class,
      description = "Modified more than, less than or exactly N whole days ago.")
  private @Nullable String mtime;

  @Option(
      names = "-mmin",
      paramLabel = "[+-]N",
      parameterConsumer = Collector.class,
      description = "The same in minutes.")
  private @Nullable String mmin;

  @Option(
      names = "-newer",
      paramLabel = "PATH",
      parameterConsumer = Collector.class,
      description = "Modified later than this file.")
  private @Nullable String newer;

  @Option(
      names = "--min-age",
      paramLabel = "DURATION",
      parameterConsumer = Collector.class,
      description = "Modified at least this long ago.")
  private @Nullable String minAge;

  @Option(
      names = "--max-age",
      paramLabel = "DURATION",
      parameterConsumer = Collector.class,
      description = "Modified at most this long ago.")
  private @Nullable String maxAge;

  @Option(
      names = "-prune",
      parameterConsumer = Collector.class,
      description = "Do not descend into the directory.")
  private boolean prune;

  @Option(
      names = "-print",
      parameterConsumer = Collector.class,
      description = "Print the path. This is the default.")
  private boolean print;

  @Option(
      names = {"-print0", "--print0"},
      parameterConsumer = Collector.class,
      description = "End each path with NUL, for xargs -0.")
  private boolean print0;

  @Option(
      names = "-delete",
      parameterConsumer = Collector.class,
      description = "Move files and empty directories to the trash. It must come last.")
  private boolean delete;

  @Option(
      names = {"-not", "!"},
      parameterConsumer = Collector.class,
      description = "Negate the next condition.")
  private boolean not;

  @Option(
      names = {"-and", "-a"},
      parameterConsumer = Collector.class,
      description = "Both conditions hold. This is the default.")
  private boolean and;

  @Option(
      names = "-or",
      parameterConsumer = Collector.class,
      description = "Either condition holds; also -o.")
  private boolean or;

  @Option(names = "(", parameterConsumer = Collector.class, description = "Begin a group.")
  private boolean open;

  @Option(names = ")", parameterConsumer = Collector.class, description = "End a group.")
  private boolean close;

  /** Adds an occurrence to the list. */
  static final class Collector implements IParameterConsumer {
    @Override
    public void consumeParameters(Stack<String> arguments, ArgSpec option, CommandSpec command) {
      boolean takesValue = option.type() == String.class;
      if (takesValue && arguments.isEmpty()) {
        throw new MissingParameterException(command.commandLine(), option, "missing value");
      }
      ((FindCommand) command.userObject())
          .expression.terms.add(
              new Term(((OptionSpec) option).names()[0], takesValue ? arguments.pop() : ""));
    }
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
